# The other opponent: the same changes as a playbook, as its author would write it for speed: no
# facts gathered, one task per file, all nodes at once.
- hosts: members
  gather_facts: false
  become: false
  vars:
    cluster: "{% for m in groups['members'] %}{{ m }}=https://{{ hostvars[m].ansible_host }}:2380{{ '' if loop.last else ',' }}{% endfor %}"
    helpers: "{{ dir }}/helpers/{{ ansible_host }}"
  tasks:
    - name: Make /etc/etcd
      ansible.builtin.file: { path: /etc/etcd, state: directory, owner: root, group: root, mode: "0755" }
    - name: Copy ca.pem
      ansible.builtin.copy: { src: "{{ dir }}/ca.pem", dest: /etc/etcd/ca.pem, owner: root, group: root, mode: "0644" }
    - name: Copy kubernetes.pem
      ansible.builtin.copy: { src: "{{ dir }}/kubernetes.pem", dest: /etc/etcd/kubernetes.pem, owner: root, group: root, mode: "0644" }
    - name: Copy kubernetes-key.pem
      ansible.builtin.copy: { src: "{{ dir }}/kubernetes-key.pem", dest: /etc/etcd/kubernetes-key.pem, owner: root, group: etcd, mode: "0640" }
      no_log: true
    - name: Make the data directory
      ansible.builtin.file: { path: /var/lib/etcd, state: directory, owner: etcd, group: etcd, mode: "0700" }
    - name: Write /etc/default/etcd
      ansible.builtin.copy:
        dest: /etc/default/etcd
        owner: root
        group: root
        mode: "0644"
        content: |
          ETCD_NAME="{{ inventory_hostname }}"
          ETCD_DATA_DIR="/var/lib/etcd"
          ETCD_LISTEN_PEER_URLS="https://{{ ansible_host }}:2380"
          ETCD_LISTEN_CLIENT_URLS="https://{{ ansible_host }}:2379,https://localhost:2379"
          ETCD_INITIAL_ADVERTISE_PEER_URLS="https://{{ ansible_host }}:2380"
          ETCD_INITIAL_CLUSTER="{{ cluster }}"
          ETCD_INITIAL_CLUSTER_STATE="new"
          ETCD_INITIAL_CLUSTER_TOKEN="etcd-cluster-0"
          ETCD_ADVERTISE_CLIENT_URLS="https://{{ ansible_host }}:2379"
          ETCD_CERT_FILE="/etc/etcd/kubernetes.pem"
          ETCD_KEY_FILE="/etc/etcd/kubernetes-key.pem"
          ETCD_CLIENT_CERT_AUTH="true"
          ETCD_TRUSTED_CA_FILE="/etc/etcd/ca.pem"
          ETCD_PEER_CERT_FILE="/etc/etcd/kubernetes.pem"
          ETCD_PEER_KEY_FILE="/etc/etcd/kubernetes-key.pem"
          ETCD_PEER_CLIENT_CERT_AUTH="true"
          ETCD_PEER_TRUSTED_CA_FILE="/etc/etcd/ca.pem"
    - name: Tell etcdctl where the cluster is
      ansible.builtin.copy: { src: "{{ helpers }}/etc/profile.d/etcdctl.sh", dest: /etc/profile.d/, mode: "0644" }
    - name: Wrap etcdctl
      ansible.builtin.copy: { src: "{{ helpers }}/usr/local/bin/etcdctl", dest: /usr/local/bin/, mode: "0755" }
    - name: Let etcd come back after a power cut
      ansible.builtin.copy:
        src: "{{ helpers }}/etc/systemd/system/etcd.service.d/10-quorate.conf"
        dest: /etc/systemd/system/etcd.service.d/
        mode: "0644"
    - name: Enable and start etcd
      ansible.builtin.systemd_service: { name: etcd, enabled: true, state: started, daemon_reload: true }

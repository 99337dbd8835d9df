# Connects APISIX to the etcd cluster @CLUSTER@. Merge both sections into conf/config.yaml.
apisix:
  ssl:
    # Replaces the system's CAs. If plugins need those, append them to this file.
    ssl_trusted_certificate: @CA@
deployment:
  etcd:
    host:
@URL_ITEMS@
    prefix: @PREFIX@
    tls:
      cert: @CERT@
      key: @KEY@
      verify: true
      # APISIX verifies DNS names only, never IP addresses. Every member's certificate needs this one.
      sni: @SERVER_NAME@

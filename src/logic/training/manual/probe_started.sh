! package_etcd_runs ||
  mistake "The package's own etcd still runs, without your settings. Restart it: a start does nothing to a running service."
probe

"""The implementations of `Workload`, which `options.WORKLOADS` lists by name."""

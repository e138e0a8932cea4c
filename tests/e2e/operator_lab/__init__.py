"""The parts of the seeded operator test (test_operator.py).

machine       one server process and its disks
installation  the machines of a cluster, the operator's commands, and what `status` claims
builders      the ways to build a cluster
workload      the objects that the cluster has acknowledged
background    a client that writes throughout
fullness      how full the drives are
maintenance   planned changes
failures      failures that `status` must permit first
sequence      the choice of steps from a seed
"""

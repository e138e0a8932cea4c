"""A Kubernetes cluster for tests: a real control plane, and a substitute for the kubelet."""

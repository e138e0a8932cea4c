"""The job runner behind scripts/test and scripts/soak."""

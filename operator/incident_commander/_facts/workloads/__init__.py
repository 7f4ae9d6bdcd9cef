"""One model of a workload, shared by diagnosis, planning, verification and the detector. Pure."""

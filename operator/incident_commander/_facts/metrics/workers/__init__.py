"""The measure of service of a queue worker: its backlog and its rate of consumption."""

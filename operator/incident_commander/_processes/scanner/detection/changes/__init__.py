"""Change analysis: judge every recorded change by the requests of the services on its path."""

"""How an Incident relates to others: ``gather`` reads, ``links`` relates, ``table`` decides, ``transitions`` acts."""

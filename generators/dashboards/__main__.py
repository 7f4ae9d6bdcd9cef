"""Write the dashboards into the chart."""

from generators.dashboards.files import write

if __name__ == "__main__":
    write()

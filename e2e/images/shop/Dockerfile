# The trial's application and load generator. Releases differ in their price list:
# 1.0.0 works, 1.1.0 is Ready but cannot price two of five products, and 1.2.0 crashes at start-up.
FROM docker.io/library/python:3.11-slim-bookworm
ARG RELEASE
COPY server.py load.py /app/
COPY prices/${RELEASE}.toml /app/prices.toml
RUN chmod -R a+rX /app
USER 65532:65532
CMD ["python", "-u", "/app/server.py"]

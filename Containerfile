# A venue for the tests of other projects: docs/container.md, Run the container.
ARG BASE=docker.io/library/python:3.11-slim
FROM $BASE
COPY dist/*.whl requirements.lock /tmp/dist/
# The wheel is named by its path, because it is not in the public package index.
RUN python3 -m venv /opt/quorate \
  && wheel=$(ls /tmp/dist/*-cp311-*$(uname -m).whl) \
  && /opt/quorate/bin/pip install --no-cache-dir -c /tmp/dist/requirements.lock "$wheel[grpc]" \
  && /opt/quorate/bin/pip uninstall --yes pip setuptools \
  && useradd --create-home --home-dir /venue quorate
COPY scripts/container.py /opt/quorate/container.py
COPY config/dev.toml /venue.toml
ENV PATH=/opt/quorate/bin:$PATH OMS_DATA=/venue/data
USER quorate
EXPOSE 9000 9001 9002 9003
ENTRYPOINT ["python3", "/opt/quorate/container.py", "/venue", "/venue.toml", "/tls"]

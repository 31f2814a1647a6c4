# A venue for the tests of other projects: docs/container.md, Run the container.
# BASE must be a Debian or Ubuntu image that has Python 3.15 with its headers, and whose package gcc
# supports C23. The gcc of Debian 12 does not.
ARG BASE=docker.io/library/python:3.15-slim-trixie

# The first stage compiles the wheel, so that neither the host nor the image needs a compiler.
FROM $BASE AS wheel
RUN apt-get update && apt-get install --yes --no-install-recommends gcc libc6-dev
WORKDIR /source
COPY . .
# The lock also applies to the build's own requirements.
RUN python3 -m venv /opt/build \
  && /opt/build/bin/pip wheel --no-cache-dir --no-deps --build-constraint requirements.lock \
    --wheel-dir /dist . \
  && cp requirements.lock /dist

FROM $BASE
# The user is numeric, as runAsNonRoot in Kubernetes requires. The ID owns the files in volumes.
ARG USER_ID=1000
COPY --from=wheel /dist /tmp/dist
# The wheel is named by its path, because it is not in the public package index.
RUN python3 -m venv /opt/quorate \
  && wheel=$(ls /tmp/dist/*.whl) \
  && /opt/quorate/bin/pip install --no-cache-dir -c /tmp/dist/requirements.lock "$wheel[grpc]" \
  && /opt/quorate/bin/pip uninstall --yes pip \
  && useradd --uid $USER_ID --create-home --home-dir /venue quorate
COPY scripts/container.py /opt/quorate/container.py
COPY config/dev.toml /venue.toml
ENV PATH=/opt/quorate/bin:$PATH OMS_DATA=/venue/data
USER $USER_ID
EXPOSE 9000 9001 9002 9003
ENTRYPOINT ["python3", "/opt/quorate/container.py", "/venue", "/venue.toml", "/tls"]

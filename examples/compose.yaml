# Three nodes and two OUCH gateways. docs/compose.md explains how to build the image and use them.
# The image's /venue.toml has public passwords, so the ports are published only on 127.0.0.1.

x-process: &process
  image: quorate
  entrypoint: [oms]
  read_only: true
  restart: unless-stopped
  stop_grace_period: 30s
  depends_on:
    init: {condition: service_completed_successfully}

x-node: &node
  <<: *process
  command: node run --from /issued --listen 0.0.0.0 --metrics 7100

services:
  # This creates the keys once, and gives each process only its own. Later runs change nothing.
  init:
    image: quorate
    user: root
    network_mode: none
    entrypoint: [sh, -ec]
    command:
      - |
        if [ ! -e /venue/site ] && [ -z "$$(find /issued -name cluster.toml)" ]; then
          oms cluster init /venue.toml --out /venue/site \
            --node n1=10.77.1.2 --node n2=10.77.2.2 --node n3=10.77.3.2 \
            --gateway g1=10.77.4.2 --gateway g2=10.77.5.2
        fi
        for name in $$(ls /issued); do
          if [ -d /venue/site/$$name ]; then
            cp -R /venue/site/$$name/. /issued/$$name
            sync -f /issued/$$name
            rm -r /venue/site/$$name
          fi
        done
        chown -R quorate: /venue /issued
    volumes:
      - operator:/venue
      - n1-issued:/issued/n1
      - n2-issued:/issued/n2
      - n3-issued:/issued/n3
      - g1-issued:/issued/g1
      - g2-issued:/issued/g2

  n1:
    <<: *node
    volumes: ["n1-issued:/issued:ro", "n1:/venue"]
    networks: {default: {ipv4_address: 10.77.1.2}}

  n2:
    <<: *node
    volumes: ["n2-issued:/issued:ro", "n2:/venue"]
    networks: {default: {ipv4_address: 10.77.2.2}}

  n3:
    <<: *node
    volumes: ["n3-issued:/issued:ro", "n3:/venue"]
    networks: {default: {ipv4_address: 10.77.3.2}}

  g1:
    <<: *process
    command: gateway run g1 --from /issued --listen 0.0.0.0:9000 --metrics 7100
    volumes: ["g1-issued:/issued:ro", "g1:/venue"]
    networks: {default: {ipv4_address: 10.77.4.2}}
    ports: ["127.0.0.1:9000:9000"]

  g2:
    <<: *process
    command: gateway run g2 --from /issued --listen 0.0.0.0:9000 --metrics 7100
    volumes: ["g2-issued:/issued:ro", "g2:/venue"]
    networks: {default: {ipv4_address: 10.77.5.2}}
    ports: ["127.0.0.1:9010:9000"]

  # This runs only on request, as in `docker compose run --rm operator status`.
  operator:
    image: quorate
    profiles: [operator]
    entrypoint: [oms]
    command: cluster health --exit-when-healthy
    environment: {OMS_CLUSTER: /venue/site/operator}
    volumes: ["operator:/venue"]

# The addresses are fixed, because a service's name does not resolve before the service runs.
networks:
  default:
    ipam:
      config: [{subnet: 10.77.0.0/20}]

volumes:
  operator:
  n1:
  n2:
  n3:
  g1:
  g2:
  n1-issued:
  n2-issued:
  n3-issued:
  g1-issued:
  g2-issued:

FROM debian:13
COPY prepare /tmp/prepare
RUN sh /tmp/prepare && rm /tmp/prepare

FROM localhost/antipode-kind/debian:13 AS debian
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends libstdc++6 tzdata && mkdir -p /base/lib64 \
    && cp -L /lib64/ld-linux-x86-64.so.2 /base/lib64 && cp -a --parents /etc/ssl/certs /etc/nsswitch.conf /usr/share/zoneinfo /base \
    && for name in libc.so.6 libm.so.6 libdl.so.2 libpthread.so.0 librt.so.1 libresolv.so.2 \
         libnss_dns.so.2 libnss_files.so.2 libgcc_s.so.1 libstdc++.so.6; do \
         path=$(ldconfig -p | awk -v name=$name '$1 == name { print $NF; exit }') && cp -aL --parents "$path" /base; done \
    && printf 'root:x:0:0::/root:/sbin/nologin\nnonroot:x:65532:65532::/home/nonroot:/sbin/nologin\n' >/base/etc/passwd

FROM scratch
COPY --from=debian /base /
COPY lib /usr/local/lib

// With LD_PRELOAD, gives each new TCP socket the congestion control in CONGESTION_CONTROL, as the system's default would.
#define _GNU_SOURCE
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int socket(int family, int type, int protocol) {
  const int descriptor = (int)syscall(SYS_socket, family, type, protocol);
  const char *name = getenv("CONGESTION_CONTROL");
  const int isTcp = (family == AF_INET || family == AF_INET6) && (type & ~(SOCK_CLOEXEC | SOCK_NONBLOCK)) == SOCK_STREAM;
  if (descriptor < 0 || name == NULL || !isTcp) return descriptor;

  // The figures would otherwise be reported under a wrong name.
  if (setsockopt(descriptor, IPPROTO_TCP, TCP_CONGESTION, name, strlen(name)) != 0) {
    fprintf(stderr, "the system refuses the congestion control %s: add it to net.ipv4.tcp_allowed_congestion_control\n", name);
    _exit(1);
  }
  return descriptor;
}

/*
 * usage: faulty-network A.B.C
 *
 * Creates three network namespaces with the addresses A.B.C.1 to 3, gives the current one A.B.C.4, and forwards IP
 * packets between them through TUN devices. It needs neither netem nor a firewall, which many kernels lack.
 *
 * It prints the path of each new namespace, for nsenter, and then reads these commands:
 *
 *   FROM TO PORT PERCENT MILLIS   Of the packets from one host to a TCP port of another, drop this share and delay the
 *                                 rest. Port 0 means all packets. All delays that are in force must be equal.
 *   heal                          Remove all rules.
 *
 * It answers each with the number of packets that it has dropped or delayed. When its input ends, it exits, and the
 * kernel removes the devices.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#define HOSTS 4
#define DELAYED_MAX 8192

struct rule {
    int port, loss_percent, delay_millis;
};

struct packet {
    long long due_millis;
    int to, length;
    unsigned char bytes[1500];
};

/* Standard input, followed by the device of each host. */
static struct pollfd inputs[1 + HOSTS] = {{.fd = STDIN_FILENO, .events = POLLIN}};
static struct rule rules[1 + HOSTS][1 + HOSTS];
static struct packet delayed[DELAYED_MAX];
static size_t first, end;
static long affected;

static long long now_millis(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

static int is_host(int number) {
    return number >= 1 && number <= HOSTS;
}

static void attach(const char *subnet, int host) {
    struct ifreq device = {.ifr_flags = IFF_TUN | IFF_NO_PI};
    inputs[host] = (struct pollfd) {.fd = open("/dev/net/tun", O_RDWR), .events = POLLIN};
    if (inputs[host].fd < 0 || ioctl(inputs[host].fd, TUNSETIFF, &device) != 0) {
        err(1, "cannot create a TUN device");
    }
    char setup[256];
    snprintf(setup, sizeof setup, "ip link set lo up && ip address add %s.%d/24 dev %s && ip link set %s up",
             subnet, host, device.ifr_name, device.ifr_name);
    if (system(setup) != 0) {
        errx(1, "this command failed: %s", setup);
    }
}

static void deliver(const struct packet *packet) {
    if (write(inputs[packet->to].fd, packet->bytes, packet->length) < 0) {
        err(1, "cannot forward a packet to host %d", packet->to);
    }
}

static int destination_port(const unsigned char *ip) {
    const unsigned char *tcp = ip + 4 * (ip[0] & 15);
    return ip[9] == IPPROTO_TCP ? tcp[2] << 8 | tcp[3] : 0;
}

static void forward(int from) {
    struct packet packet = {0};
    packet.length = read(inputs[from].fd, packet.bytes, sizeof packet.bytes);
    /* This is the last byte of the destination in an IPv4 header. */
    packet.to = packet.bytes[19];
    if (packet.bytes[0] >> 4 != 4 || !is_host(packet.to)) {
        return;
    }
    struct rule rule = rules[from][packet.to];
    if (rule.port != 0 && rule.port != destination_port(packet.bytes)) {
        deliver(&packet);
    } else if (random() % 100 < rule.loss_percent) {
        affected++;
    } else if (rule.delay_millis == 0) {
        deliver(&packet);
    } else if (end - first < DELAYED_MAX) {
        affected++;
        packet.due_millis = now_millis() + rule.delay_millis;
        delayed[end++ % DELAYED_MAX] = packet;
    }
}

static void read_command(void) {
    char line[128];
    int from, to;
    struct rule rule;
    if (fgets(line, sizeof line, stdin) == NULL) {
        exit(0);
    } else if (strcmp(line, "heal\n") == 0) {
        memset(rules, 0, sizeof rules);
    } else if (sscanf(line, "%d %d %d %d %d", &from, &to, &rule.port, &rule.loss_percent, &rule.delay_millis) == 5
               && is_host(from) && is_host(to)) {
        rules[from][to] = rule;
    } else {
        errx(2, "expected heal or FROM TO PORT PERCENT MILLIS, got %s", line);
    }
    printf("%ld\n", affected);
}

int main(int count, char **arguments) {
    if (count != 2) {
        errx(2, "usage: faulty-network A.B.C");
    }
    setbuf(stdin, NULL);
    setlinebuf(stdout);
    srandom(getpid());
    attach(arguments[1], HOSTS);
    for (int host = 1; host < HOSTS; host++) {
        if (unshare(CLONE_NEWNET) != 0) {
            err(1, "cannot create a network namespace");
        }
        attach(arguments[1], host);
        printf("/proc/%d/fd/%d\n", getpid(), open("/proc/self/ns/net", O_RDONLY));
    }
    for (;;) {
        long long now = now_millis();
        while (first != end && delayed[first % DELAYED_MAX].due_millis <= now) {
            deliver(&delayed[first++ % DELAYED_MAX]);
        }
        if (poll(inputs, 1 + HOSTS, first == end ? -1 : delayed[first % DELAYED_MAX].due_millis - now) < 1) {
            continue;
        }
        if (inputs[0].revents) {
            read_command();
        }
        for (int host = 1; host <= HOSTS; host++) {
            if (inputs[host].revents) {
                forward(host);
            }
        }
    }
}

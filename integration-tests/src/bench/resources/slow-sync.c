/*
 * usage: slow-sync FILE COMMAND...
 *
 * Runs the command, and makes each of its syncs take longer. Concurrent syncs wait side by side, as they do
 * on a network disk. A sync is fsync, fdatasync, msync, or a positional write to a file with O_DSYNC or O_SYNC.
 *
 * The file holds a struct control, through which the caller can change the delay at any time.
 *
 * It uses seccomp because Go programs bypass the C library, and needs Linux 5.19. It does not see io_uring or a plain
 * write(), since intercepting that would slow down every socket.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define WAITING_MAX 1024
#define SECOND_NANOS 1000000000LL
#define INTERCEPT(call) \
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF)

struct control {
    long long delay_nanos;
    long long delayed_syncs;
};

static long long now_nanos(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * SECOND_NANOS + now.tv_nsec;
}

static bool is_sync(const struct seccomp_notif *call) {
    if (call->data.nr != SYS_pwrite64 && call->data.nr != SYS_pwritev) {
        return true;
    }
    char path[64];
    snprintf(path, sizeof path, "/proc/%u/fdinfo/%d", call->pid, (int) call->data.args[0]);
    FILE *info = fopen(path, "r");
    if (info == NULL) {
        return false;
    }
    unsigned flags;
    bool syncs = fscanf(info, "pos: %*s flags: %o", &flags) == 1 && (flags & O_DSYNC);
    fclose(info);
    return syncs;
}

static void resume(int listener, __u64 id) {
    struct seccomp_notif_resp reply = {.id = id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
    ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &reply);
}

static void delay_syncs(int listener, volatile struct control *control) {
    __u64 ids[WAITING_MAX];
    long long due_nanos[WAITING_MAX];
    for (size_t first = 0, end = 0;;) {
        long long left = first == end ? SECOND_NANOS : due_nanos[first % WAITING_MAX] - now_nanos();
        if (left <= 0) {
            resume(listener, ids[first++ % WAITING_MAX]);
            continue;
        }
        struct timespec timeout = {left / SECOND_NANOS, left % SECOND_NANOS};
        struct pollfd calls = {.fd = listener, .events = end - first < WAITING_MAX ? POLLIN : 0};
        struct seccomp_notif call = {0};
        if (ppoll(&calls, 1, &timeout, NULL) < 1 || ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) {
            continue;
        }
        long long delay_nanos = control->delay_nanos;
        if (delay_nanos > 0 && is_sync(&call)) {
            control->delayed_syncs++;
            ids[end % WAITING_MAX] = call.id;
            due_nanos[end++ % WAITING_MAX] = now_nanos() + delay_nanos;
        } else {
            resume(listener, call.id);
        }
    }
}

int main(int count, char **arguments) {
    if (count < 3) {
        errx(2, "usage: slow-sync FILE COMMAND...");
    }
    int file = open(arguments[1], O_RDWR | O_CLOEXEC);
    struct control *control = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (control == MAP_FAILED) {
        err(1, "cannot map %s", arguments[1]);
    }
    struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        INTERCEPT(SYS_fsync),
        INTERCEPT(SYS_fdatasync),
        INTERCEPT(SYS_msync),
        INTERCEPT(SYS_pwrite64),
        INTERCEPT(SYS_pwritev),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = {sizeof filter / sizeof filter[0], filter};
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    /* Without the second flag, each of Go's preemption signals would restart the delay. */
    int listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
                           SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, &program);
    if (listener < 0) {
        err(1, "cannot install a seccomp filter");
    }
    /* The command keeps this process's id, so that the caller can stop it. The child ends with it. */
    pid_t command = getpid();
    pid_t child = fork();
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        prctl(PR_SET_TIMERSLACK, 1);
        if (getppid() == command) {
            delay_syncs(listener, control);
        }
        return 0;
    }
    if (child > 0) {
        execvp(arguments[2], arguments + 2);
    }
    err(1, "cannot run %s", arguments[2]);
}

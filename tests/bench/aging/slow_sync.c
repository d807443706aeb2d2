/* Preloaded into a server: while the file SLOW_SYNCS exists, each sync takes three seconds more. */
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int slowly(long call, int file) {
    for (int waits = 0; waits < 300 && access(getenv("SLOW_SYNCS"), F_OK) == 0; waits++) usleep(10000);
    return (int)syscall(call, file);
}

int fdatasync(int file) { return slowly(SYS_fdatasync, file); }

int fsync(int file) { return slowly(SYS_fsync, file); }

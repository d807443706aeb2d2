/* Preloaded into a server: each sync takes SYNC_DELAY_US microseconds more. Syncs run side by side, as on a network volume.
   If SYNC_SWITCH is set, they are only delayed while the file of that name exists.
   If SYNC_STALLS names a directory, they also wait while it has a file with the ID of the process as its name. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int slowly(long call, int file) {
    const long step = 50000;
    const char *only_while = getenv("SYNC_SWITCH");
    for (long left = atol(getenv("SYNC_DELAY_US")); left > 0; left -= step) {
        if (only_while && access(only_while, F_OK) != 0) break;
        usleep(left < step ? left : step);
    }
    const char *stalls = getenv("SYNC_STALLS");
    if (stalls) {
        char stall[4096];
        snprintf(stall, sizeof stall, "%s/%d", stalls, (int)getpid());
        while (access(stall, F_OK) == 0) usleep(step);
    }
    return (int)syscall(call, file);
}

int fdatasync(int file) { return slowly(SYS_fdatasync, file); }

int fsync(int file) { return slowly(SYS_fsync, file); }

// The library inside another program, on Linux: forks, signals, few allowed cores, and other floating-point modes.

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cfenv>
#include <cmath>
#include <filesystem>
#include <fstream>

#include "../src/cores.h"
#include "testing.h"

namespace fs = std::filesystem;

const Frames frames(131, 97);

long thread_count() { return std::distance(fs::directory_iterator("/proc/self/task"), {}); }

// Whether a forked child gets through it without a failed check, a crash or a hang.
template <class Work> bool in_child(Work work)
{
    const pid_t child = fork();
    if (!child) alarm(60), work(), _exit(0);
    int status;
    return waitpid(child, &status, 0) == child && status == 0;
}

void forks()
{
    Context fast("fast", 3);
    const std::vector<float> flow = fast.flow(frames.one, frames.two);
    const auto computes = [&] { CHECK(fast.flow(frames.one, frames.two) == flow && thread_count() == 3); };
    usleep(20000);  // until its threads sleep
    CHECK(in_child([&] { mdflow_destroy(fast.context); }));
    CHECK(in_child([&] { computes(), CHECK(in_child(computes)), mdflow_destroy(fast.context); }));
    computes();
}

void signals()
{
    const Context fast("fast", 3);
    sigset_t awaited, before;
    sigemptyset(&awaited), sigaddset(&awaited, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &awaited, &before);
    CHECK(!sigismember(&before, SIGTERM));
    kill(getpid(), SIGTERM), usleep(50000);
    int taken;
    CHECK(!sigwait(&awaited, &taken) && taken == SIGTERM);
}

void one_allowed_core()
{
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(sched_getcpu(), &one);
    CHECK(!sched_setaffinity(0, sizeof one, &one));
    Context fast("fast", 0);
    CHECK(thread_count() == 1);
    CHECK(fast.flow(frames.one, frames.two) == Context("fast", 8).flow(frames.one, frames.two));
}

void quotas()
{
    std::string mount = fs::temp_directory_path() / "mdflow-XXXXXX";
    CHECK(mkdtemp(mount.data()));
    const auto write = [&](const char *file, const char *text) {
        fs::create_directories(fs::path(mount + file).parent_path());
        std::ofstream(mount + file) << text << '\n';
    };
    write("/pod/cpu.max", "250000 100000"), write("/pod/job/cpu.max", "max 100000"), write("/small/cpu.max", "5000 100000");
    write("/cpu/cpu.cfs_quota_us", "200000"), write("/cpu/cpu.cfs_period_us", "100000");
    write("/cpu/free/cpu.cfs_quota_us", "-1"), write("/cpu/free/cpu.cfs_period_us", "100000");
    const std::pair<const char *, int> expected[] = {{"0::/pod/job\n", 3},
                                                     {"0::/small\n", 1},
                                                     {"1:cpu:/free\n", 2},
                                                     {"4:cpu,cpuacct:/docker/a:b\n0::/\n", 2},
                                                     {"3:cpuset:/\n0::/\n", INT_MAX},
                                                     {"nonsense\n", INT_MAX}};
    for (const auto &[lines, cores] : expected) CHECK(mdflow::cgroup_quota(lines, mount) == cores);
    fs::remove_all(mount);
}

void floating_point_modes()
{
    const auto flow = [&] { return Context("fast", 2).flow(frames.one, frames.two); };
    const std::vector<float> expected = flow();
    std::fesetround(FE_UPWARD), std::feclearexcept(FE_ALL_EXCEPT);
#ifdef __GLIBC__
    feenableexcept(FE_INVALID | FE_DIVBYZERO | FE_OVERFLOW);
#endif
    CHECK(flow() == expected && std::fegetround() == FE_UPWARD && !std::fetestexcept(FE_ALL_EXCEPT));
}

int main()
{
    CHECK(in_child(forks));
    CHECK(in_child(signals));
    CHECK(in_child(one_allowed_core));
    CHECK(in_child(floating_point_modes));
    quotas();
}

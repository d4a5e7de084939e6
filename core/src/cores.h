// How many cores the calling thread may use. A container or a batch job sees all of the machine's, and is given a few.

#pragma once

#include <algorithm>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>

#ifdef __linux__
#include <sched.h>
#elif defined(_WIN32)
#include <windows.h>
#endif

namespace mdflow {

#ifdef __linux__
// Of a short file; empty if there is none.
inline std::string text_of(const std::string &path)
{
    std::FILE *file = std::fopen(path.c_str(), "re");
    if (!file) return {};
    char text[8192];
    const size_t size = std::fread(text, 1, sizeof text, file);
    std::fclose(file);
    return {text, size};
}

// The CPU quota of a cgroup's folder in cores, rounded up; INT_MAX for "max" and -1, which mean none.
inline int quota_in(const std::string &folder, bool version2)
{
    const std::string text = version2 ? text_of(folder + "/cpu.max")
                                      : text_of(folder + "/cpu.cfs_quota_us") + text_of(folder + "/cpu.cfs_period_us");
    long long quota, period;
    if (std::sscanf(text.c_str(), "%lld %lld", &quota, &period) != 2 || quota <= 0 || period <= 0) return INT_MAX;
    return int(std::min<long long>((quota - 1) / period + 1, INT_MAX));
}

// The least quota of the cgroups in `lines`, each "number:controllers:path", and of their parents. In a container the
// path may be the host's, and the container's own group is then the mount itself.
inline int cgroup_quota(const std::string &lines, const std::string &mount)
{
    int least = INT_MAX;
    for (size_t start = 0, end; (end = lines.find('\n', start)) != lines.npos; start = end + 1) {
        const size_t first = lines.find(':', start) + 1, last = lines.find(":/", first);
        if (!first || last >= end) continue;
        const std::string controllers = lines.substr(first, last - first);
        if (!controllers.empty() && ("," + controllers + ",").find(",cpu,") == lines.npos) continue;
        for (std::string path = lines.substr(last + 1, end - last - 1);; path.erase(path.rfind('/'))) {
            least = std::min(least, quota_in(mount + (controllers.empty() ? "" : "/cpu") + path, controllers.empty()));
            if (path.empty()) break;
        }
    }
    return least;
}
#endif

inline int allowed_cores()
{
    int cores = int(std::thread::hardware_concurrency());
#ifdef __linux__
    cpu_set_t mask[8];  // 8,192 cores, the most that Linux is built for
    if (!sched_getaffinity(0, sizeof mask, mask)) cores = CPU_COUNT_S(sizeof mask, mask);
    cores = std::min(cores, cgroup_quota(text_of("/proc/self/cgroup"), "/sys/fs/cgroup"));
#elif defined(_WIN32)
    DWORD_PTR own, all;
    if (GetProcessAffinityMask(GetCurrentProcess(), &own, &all) && own) cores = __builtin_popcountll(own);
#endif
    return std::max(cores, 1);
}

}  // namespace mdflow

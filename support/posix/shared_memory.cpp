#include "support/posix/shared_memory.hpp"

#include <algorithm>
#include <fstream>
#include <sstream>
#include <sys/shm.h>
#include <unistd.h>

namespace lockstep::posix {

std::vector<std::string> shared_files_of(const std::vector<pid_t>& processes) {
    std::vector<std::string> files;
    for (const pid_t process : processes) {
        std::ifstream maps("/proc/" + std::to_string(process) + "/maps");
        for (std::string line; std::getline(maps, line);)
            if (const auto at = line.find(" /dev/shm/PostgreSQL."); at != std::string::npos)
                files.push_back(line.substr(at + 1));
    }
    return files;
}

void remove_segments_of(const std::vector<pid_t>& makers, std::time_t since) {
    std::ifstream table("/proc/sysvipc/shm");
    for (std::string line; std::getline(table, line);) {
        std::string key;
        int id = 0;
        shmid_ds segment{};
        if (std::istringstream(line) >> key >> id && ::shmctl(id, IPC_STAT, &segment) == 0 &&
            segment.shm_nattch == 0 && segment.shm_ctime >= since &&
            std::ranges::contains(makers, segment.shm_cpid))
            ::shmctl(id, IPC_RMID, nullptr);
    }
}

void remove_faketime_files_of(pid_t process) {
    for (const char* name : {"/dev/shm/faketime_shm_", "/dev/shm/sem.faketime_sem_"})
        ::unlink((name + std::to_string(process)).c_str());
}

}  // namespace lockstep::posix

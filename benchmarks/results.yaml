# The manual's results. After a change, run: python -m benchmarks.results
headline:
  commit: e93de95
  machine: Intel(R) Xeon(R) Processor @ 2.00GHz, 2 cores; torch 2.13.0+cpu, 1 threads
  figures:
    clear:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 0.7719, fastest: 0.4534, fast: 0.4452, balanced: 0.3602, shipped: 0.5318, at the chosen size: 0.575, with the head: 0.3811,
        trained: 0.3904}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.26, 0.157, 0.303]
        fast: [0.643, 0.387, 0.788]
        balanced: [1.658, 0.963, 1.81]
        shipped: [8.913, 7.909, 10.557]
        at the chosen size: [2.89, 1.536, 3.349]
        with the head: [1.484, 0.797, 1.807]
        trained: [1.491, 0.8, 1.81]
      dis_ms: 65
    rain:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 1.785, fastest: 0.5945, fast: 0.6657, balanced: 0.5757, shipped: 0.9443, at the chosen size: 0.997, with the head: 0.6278,
        trained: 0.55}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.255, 0.223, 0.273]
        fast: [0.641, 0.578, 0.676]
        balanced: [1.679, 1.567, 1.803]
        shipped: [8.845, 8.043, 9.855]
        at the chosen size: [1.211, 1.065, 3.822]
        with the head: [0.849, 0.753, 0.924]
        trained: [0.84, 0.751, 0.942]
      dis_ms: 72
cameras:
  commit: 8ee5e94
  machine: AMD EPYC, 2 cores; torch 2.13.0+cpu, 1 threads
  figures:
    raft_kitti_seed0:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 4.4847, fastest: 4.4359, fast: 3.8004, balanced: 3.1241, shipped: 3.0906, at the chosen size: 3.2937, with the head: 3.1847,
        trained: 2.7096}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.252, 0.245, 0.263]
        fast: [0.746, 0.734, 0.862]
        balanced: [2.134, 2.032, 2.231]
        shipped: [12.45, 12.271, 16.128]
        at the chosen size: [3.327, 3.179, 3.575]
        with the head: [1.737, 1.708, 1.913]
        trained: [1.759, 1.699, 1.919]
      dis_ms: 60
    raft_icl_seed0:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 1.2117, fastest: 0.4315, fast: 0.5452, balanced: 0.5709, shipped: 0.8601, at the chosen size: 0.4823, with the head: 0.286,
        trained: 0.2334}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.262, 0.259, 0.266]
        fast: [0.732, 0.713, 0.836]
        balanced: [1.833, 1.795, 1.97]
        shipped: [13.767, 12.979, 14.057]
        at the chosen size: [1.303, 1.181, 4.884]
        with the head: [1.043, 0.998, 1.088]
        trained: [1.031, 0.943, 1.07]
      dis_ms: 36
    raft_tartanair_seed0:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 9.6501, fastest: 5.2669, fast: 5.1365, balanced: 9.0499, shipped: 11.2117, at the chosen size: 5.1781, with the head: 4.5624,
        trained: 3.1189}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.295, 0.263, 0.349]
        fast: [0.789, 0.747, 0.855]
        balanced: [2.131, 1.964, 2.299]
        shipped: [13.702, 12.838, 14.187]
        at the chosen size: [1.293, 1.094, 1.412]
        with the head: [1.033, 0.842, 1.074]
        trained: [1.044, 0.836, 1.143]
      dis_ms: 39
    raft_fixed_seed0:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 1.1649, fastest: 1.3577, fast: 1.0392, balanced: 0.8393, shipped: 1.252, at the chosen size: 2.1022, with the head: 0.4336,
        trained: 0.3539}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.274, 0.27, 0.286]
        fast: [0.746, 0.736, 0.832]
        balanced: [1.909, 1.851, 2.122]
        shipped: [13.364, 13.016, 15.047]
        at the chosen size: [1.402, 1.264, 1.959]
        with the head: [1.106, 1.034, 1.291]
        trained: [1.069, 1.024, 1.099]
      dis_ms: 33
    raft_sintel_seed0:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 17.779, fastest: 13.7998, fast: 12.919, balanced: 11.2104, shipped: 15.0005, at the chosen size: 15.033,
        with the head: 14.6633, trained: 16.419}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.252, 0.248, 0.273]
        fast: [0.756, 0.726, 0.798]
        balanced: [2.157, 1.869, 2.268]
        shipped: [12.886, 12.545, 14.347]
        at the chosen size: [3.558, 3.351, 4.543]
        with the head: [1.845, 1.682, 2.117]
        trained: [1.808, 1.696, 1.908]
      dis_ms: 56
    raft_tum_seed0:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 0.764, fastest: 0.4717, fast: 0.5795, balanced: 0.4273, shipped: 0.6193, at the chosen size: 0.5404, with the head: 0.4208,
        trained: 0.4218}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.256, 0.237, 0.264]
        fast: [0.734, 0.696, 0.767]
        balanced: [1.796, 1.75, 1.91]
        shipped: [13.685, 12.545, 14.731]
        at the chosen size: [1.308, 1.233, 1.324]
        with the head: [1.012, 0.916, 1.041]
        trained: [1.011, 0.918, 1.041]
      dis_ms: 38
    raft_tum_1080p_seed0:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 2}
      epe: {DIS: 3.3738, fastest: 1.7953, fast: 1.8308, balanced: 1.8398, shipped: 6.2619, at the chosen size: 1.5078, with the head: 1.3036,
        trained: 1.2264}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.218, 0.212, 0.234]
        fast: [0.72, 0.684, 0.747]
        balanced: [1.967, 1.786, 2.184]
        shipped: [12.371, 11.771, 14.27]
        at the chosen size: [0.567, 0.527, 0.6]
        with the head: [0.271, 0.26, 0.291]
        trained: [0.272, 0.26, 0.282]
      dis_ms: 268
    raft_tum_4k_seed0:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 4}
      epe: {DIS: 8.283, fastest: 3.6994, fast: 4.5981, balanced: 8.3829, shipped: 53.1485, at the chosen size: 3.0079, with the head: 2.5906,
        trained: 2.3601}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.214, 0.192, 0.231]
        fast: [0.753, 0.69, 0.789]
        balanced: [2.287, 1.987, 2.54]
        shipped: [3.949, 3.233, 4.001]
        at the chosen size: [0.341, 0.282, 0.358]
        with the head: [0.102, 0.09, 0.109]
        trained: [0.099, 0.084, 0.108]
      dis_ms: 1142
demo:
  commit: 8ee5e94
  machine: AMD EPYC, 2 cores
  figures: {zero flow: 7.923, after pretrain: 0.813, after distill: 0.427, DIS: 0.772}
label_free:
  commit: c61bece
  machine: Intel Xeon at 2 GHz, 2 cores
  figures:
    sample: {DIS: 0.77, trained: 0.49}
    TUM: {DIS: 0.76, trained: 0.47}
    ICL-NUIM: {DIS: 1.21, trained: 0.35}
    TartanAir: {DIS: 9.65, trained: 5.08}
    KITTI-2015: {DIS: 8.26, trained: 4.78}
    KITTI 2012: {DIS: 4.48, trained: 4.53}
    Sintel: {DIS: 17.78, trained: 18.89}
parts:
  commit: c61bece
  machine: Intel Xeon at 2 GHz, 1 core
  figures:
    stage1:
      epe: [3.05]
      ratio: [1.2, 1.13, 1.27]
      ratio_on_kitti: [1.33, 1.18, 1.51]
    distillation:
      epe: [2.54, 2.51, 2.58]
      ratio: [1]
      ratio_on_kitti: [1]
    pretraining:
      epe: [2.54, 2.52, 2.58]
      ratio: [1.0, 0.94, 1.06]
      ratio_on_kitti: [1.0, 0.86, 1.17]
    no_mask:
      epe: [2.54, 2.48, 2.59]
      ratio: [1.0, 0.97, 1.03]
      ratio_on_kitti: [1.05, 0.97, 1.13]
    no_augmentation:
      epe: [2.62, 2.56, 2.71]
      ratio: [1.03, 0.93, 1.15]
      ratio_on_kitti: [1.1, 1.03, 1.18]
    no_unsupervised:
      epe: [2.53, 2.51, 2.55]
      ratio: [1.0, 0.95, 1.04]
      ratio_on_kitti: [0.97, 0.9, 1.05]
    raft_labels:
      epe: [2.44, 2.43, 2.45]
      ratio: [0.96, 0.92, 1.01]
      ratio_on_kitti: [0.85, 0.74, 0.97]
stages:
  commit: 8ee5e94
  machine: AMD EPYC, 1 core
  figures:
    stage1:
      minutes: 3.7
      runs:
      - seed: 0
        epe: {437: 7.698, 656: 7.332, 900: 6.419}
    student:
      minutes: 24.5
      ratio: [0.942, 0.827, 1.074]
      runs:
      - seed: 0
        epe: {324: 8.737, 603: 8.064, 917: 7.197, 1247: 6.571, 1500: 6.142, 1815: 5.96, 2142: 6.13, 2400: 5.906}
      - seed: 1
        epe: {335: 9.371, 606: 7.669, 919: 6.718, 1229: 6.581, 1500: 6.204, 1804: 6.12, 2108: 5.924, 2400: 6.017}
      - seed: 2
        epe: {336: 9.027, 632: 8.122, 924: 7.227, 1210: 6.798, 1500: 6.819, 1807: 6.419, 2108: 6.219, 2400: 6.221}
    student_labels:
      minutes: 8.1
      ratio: [0.936, 0.854, 1.025]
      runs:
      - seed: 1
        epe: {317: 6.207, 602: 6.095, 904: 5.591, 1309: 5.241, 1500: 5.099, 1800: 4.818}
      - seed: 2
        epe: {300: 6.253, 696: 5.698, 937: 5.472, 1241: 5.181, 1500: 5.104, 1800: 4.757}
      - seed: 3
        epe: {339: 5.925, 621: 6.099, 1000: 5.613, 1200: 5.626, 1500: 5.37, 1800: 5.114}
    distillation:
      minutes: 7.4
      runs:
      - seed: 1
        epe: {314: 6.274, 614: 5.905, 962: 5.601, 1242: 5.464, 1500: 5.31, 1800: 5.097}
      - seed: 2
        epe: {376: 6.067, 638: 5.931, 914: 5.862, 1229: 5.48, 1500: 5.363, 1800: 5.243}
      - seed: 3
        epe: {336: 6.182, 605: 5.873, 1000: 5.755, 1262: 5.636, 1500: 5.429, 1800: 5.351}
    long_distillation:
      minutes: 35.5
      ratio: [0.867, 0.791, 0.951]
      runs:
      - seed: 1
        epe: {315: 6.351, 639: 6.179, 945: 5.909, 1249: 5.642, 1500: 5.56, 1810: 5.36, 2128: 5.296, 2500: 5.452, 2730: 5.377,
          3000: 5.208, 3380: 4.981, 3633: 4.752, 3910: 4.63, 4226: 4.548, 4500: 4.629, 4852: 4.691, 5126: 4.636, 5500: 4.733,
          5736: 4.789, 6000: 4.66, 6371: 4.688, 6624: 4.63, 6963: 4.62, 7284: 4.476, 7500: 4.377, 7845: 4.42, 8116: 4.33,
          8443: 4.454, 8500: 4.42}

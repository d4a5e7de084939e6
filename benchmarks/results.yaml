# The manual's results. After a change, run: python -m benchmarks.results
headline:
  commit: '43350944'
  machine: AMD EPYC, 2 cores; torch 2.13.0+cpu, 1 threads
  figures:
    room_test:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      test: room_test
      frame: [384, 512]
      epe: {DIS: 0.7719, fastest: 0.4816, fast: 0.4645, balanced: 0.3649, shipped: 0.5318, at the chosen size: 0.575, with the head: 0.3931,
        roads: 0.5058, trained: 0.3929}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.34, 0.286, 0.523]
        fast: [0.765, 0.536, 0.843]
        balanced: [1.832, 1.202, 2.124]
        shipped: [13.566, 8.996, 32.614]
        at the chosen size: [3.886, 2.509, 4.481]
        with the head: [1.688, 1.104, 2.145]
        roads: [2.893, 1.956, 4.176]
        trained: [1.77, 1.062, 3.085]
      dis_ms: 22.3
    drive_test:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: drive_test
      frame: [360, 640]
      epe: {DIS: 6.5767, fastest: 7.2158, fast: 3.5517, balanced: 2.5725, shipped: 6.5514, at the chosen size: 7.2232, with the head: 7.0185,
        roads: 1.8728, trained: 1.7637}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.349, 0.297, 0.439]
        fast: [0.763, 0.626, 0.958]
        balanced: [1.997, 1.679, 2.17]
        shipped: [13.358, 11.713, 14.952]
        at the chosen size: [1.617, 1.325, 9.918]
        with the head: [1.007, 0.876, 1.145]
        roads: [2.94, 2.641, 3.981]
        trained: [1.024, 0.871, 1.316]
      dis_ms: 22.5
cameras:
  commit: 8a5b1646
  machine: AMD EPYC, 2 cores; torch 2.13.0+cpu, 1 threads
  figures:
    light_rain:
      commit: 505593b
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [384, 512]
      epe: {DIS: 1.785, fastest: 0.6299, fast: 0.7988, balanced: 0.6336, shipped: 0.9443, at the chosen size: 0.997, with the head: 0.6872,
        trained: 0.595}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.273, 0.272, 0.281]
        fast: [0.75, 0.746, 0.754]
        balanced: [1.919, 1.816, 2.062]
        shipped: [12.062, 11.91, 12.209]
        at the chosen size: [1.376, 1.356, 1.425]
        with the head: [1.032, 1.021, 1.039]
        trained: [1.017, 1.005, 1.037]
      dis_ms: 23.8
    heavy_rain:
      commit: 505593b
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [384, 512]
      epe: {DIS: 3.8876, fastest: 1.8565, fast: 2.4692, balanced: 1.7164, shipped: 2.7826, at the chosen size: 3.0575, with the head: 2.7317,
        trained: 0.9101}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.268, 0.266, 0.281]
        fast: [0.751, 0.741, 0.919]
        balanced: [2.144, 2.074, 2.313]
        shipped: [12.313, 11.891, 12.443]
        at the chosen size: [1.396, 1.343, 1.703]
        with the head: [1.05, 1.031, 1.054]
        trained: [1.034, 1.007, 1.296]
      dis_ms: 23.6
    night:
      commit: 505593b
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [384, 512]
      epe: {DIS: 1.3889, fastest: 0.7532, fast: 0.8633, balanced: 0.7013, shipped: 1.2017, at the chosen size: 1.0884, with the head: 0.8488,
        trained: 0.7302}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.278, 0.207, 0.32]
        fast: [0.767, 0.568, 0.81]
        balanced: [1.909, 1.409, 2.091]
        shipped: [12.434, 9.276, 12.788]
        at the chosen size: [1.414, 1.026, 1.428]
        with the head: [1.081, 0.798, 1.251]
        trained: [1.048, 0.799, 1.058]
      dis_ms: 23.1
    snow:
      commit: 505593b
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [416, 560]
      epe: {DIS: 1.0692, fastest: 0.4223, fast: 0.5359, balanced: 0.4548, shipped: 0.537, at the chosen size: 0.7395, with the head: 0.5334,
        trained: 0.3647}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.284, 0.28, 0.293]
        fast: [0.776, 0.761, 1.014]
        balanced: [1.982, 1.931, 1.996]
        shipped: [13.505, 13.43, 13.694]
        at the chosen size: [1.386, 1.339, 1.394]
        with the head: [1.087, 1.059, 1.234]
        trained: [1.06, 1.033, 1.079]
      dis_ms: 27.3
    icl:
      commit: 505593b
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [480, 640]
      epe: {DIS: 1.2117, fastest: 0.4315, fast: 0.5452, balanced: 0.5709, shipped: 0.8601, at the chosen size: 0.4823, with the head: 0.286,
        trained: 0.2419}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.268, 0.23, 0.269]
        fast: [0.741, 0.642, 0.847]
        balanced: [1.833, 1.59, 1.953]
        shipped: [13.366, 11.62, 13.476]
        at the chosen size: [1.253, 1.064, 1.469]
        with the head: [1.045, 0.915, 1.072]
        trained: [1.037, 0.91, 1.054]
      dis_ms: 35.2
    tartanair:
      commit: 505593b
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [480, 640]
      epe: {DIS: 9.6501, fastest: 5.2669, fast: 5.1365, balanced: 9.0499, shipped: 11.2117, at the chosen size: 5.1781, with the head: 4.5624,
        trained: 3.2039}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.293, 0.267, 0.339]
        fast: [0.79, 0.765, 0.833]
        balanced: [2.145, 1.96, 2.386]
        shipped: [13.049, 12.351, 13.278]
        at the chosen size: [1.225, 1.142, 1.297]
        with the head: [1.031, 0.958, 1.211]
        trained: [1.022, 0.943, 1.141]
      dis_ms: 36.0
    fixed:
      commit: 505593b
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [448, 640]
      epe: {DIS: 0.6731, fastest: 1.3312, fast: 0.8302, balanced: 0.6595, shipped: 0.7503, at the chosen size: 1.8989, with the head: 0.2834,
        trained: 0.2717}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.248, 0.218, 0.251]
        fast: [0.706, 0.627, 0.717]
        balanced: [1.839, 1.609, 1.98]
        shipped: [12.036, 10.567, 12.307]
        at the chosen size: [1.21, 1.174, 1.255]
        with the head: [1.009, 0.884, 1.025]
        trained: [0.985, 0.873, 1.114]
      dis_ms: 33.7
    sintel:
      commit: 32191b4
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 17.779, fastest: 13.7998, fast: 12.919, balanced: 11.2104, shipped: 15.0005, at the chosen size: 15.033,
        with the head: 14.6637, trained: 14.6637}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.265, 0.247, 0.292]
        fast: [0.742, 0.71, 0.752]
        balanced: [2.108, 1.982, 2.207]
        shipped: [10.021, 9.435, 11.609]
        at the chosen size: [2.705, 2.555, 2.933]
        with the head: [1.498, 1.406, 1.659]
        trained: [1.48, 1.402, 1.61]
      dis_ms: 98
    tum:
      commit: 505593b
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [480, 640]
      epe: {DIS: 0.764, fastest: 0.4046, fast: 0.4419, balanced: 0.3709, shipped: 0.6193, at the chosen size: 0.5404, with the head: 0.3706,
        trained: 0.3725}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.259, 0.244, 0.271]
        fast: [0.736, 0.703, 0.756]
        balanced: [1.8, 1.721, 1.904]
        shipped: [12.652, 11.855, 13.154]
        at the chosen size: [1.19, 1.12, 1.212]
        with the head: [1.008, 0.944, 1.128]
        trained: [0.991, 0.932, 1.088]
      dis_ms: 36.9
    sky:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 2}
      test: test
      frame: [1080, 1920]
      epe: {DIS: 3.8221, fastest: 0.2724, fast: 0.2898, balanced: 0.238, shipped: 7.2603, at the chosen size: 2.1448, with the head: 0.2167,
        roads: 0.7686, trained: 0.1903}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.218, 0.214, 0.223]
        fast: [0.611, 0.599, 0.628]
        balanced: [1.483, 1.432, 1.508]
        shipped: [11.695, 11.21, 16.47]
        at the chosen size: [0.623, 0.592, 0.636]
        with the head: [0.242, 0.234, 0.25]
        roads: [0.229, 0.222, 0.238]
        trained: [0.241, 0.234, 0.248]
      dis_ms: 135.3
    facade:
      size: {shrink: 4, fine_iterations: 0, head: true, binning: 2}
      test: test
      frame: [1920, 1080]
      epe: {DIS: 1.8937, fastest: 0.2466, fast: 0.2227, balanced: 0.1944, shipped: 1.4802, at the chosen size: 4.0424, with the head: 0.3396,
        roads: 4.735, trained: 0.2881}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.223, 0.22, 0.225]
        fast: [0.596, 0.591, 0.605]
        balanced: [1.416, 1.4, 1.422]
        shipped: [11.354, 11.266, 21.347]
        at the chosen size: [0.508, 0.504, 0.515]
        with the head: [0.16, 0.159, 0.162]
        roads: [0.233, 0.231, 0.236]
        trained: [0.159, 0.157, 0.162]
      dis_ms: 139.3
    tum_4k:
      commit: 505593b
      size: {shrink: 4, fine_iterations: 0, head: true, binning: 4}
      test: test
      frame: [2160, 3840]
      epe: {DIS: 8.283, fastest: 3.6993, fast: 4.5976, balanced: 8.3818, shipped: 53.1485, at the chosen size: 4.2978, with the head: 2.5421,
        trained: 2.4704}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.223, 0.209, 0.233]
        fast: [0.712, 0.668, 0.762]
        balanced: [2.242, 2.017, 2.492]
        shipped: [3.785, 3.458, 3.995]
        at the chosen size: [0.31, 0.284, 0.334]
        with the head: [0.078, 0.072, 0.082]
        trained: [0.08, 0.074, 0.085]
      dis_ms: 1058.2
    room_test:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      test: room_test
      frame: [384, 512]
      epe: {DIS: 0.7719, fastest: 0.4728, fast: 0.4674, balanced: 0.3842, shipped: 0.5318, at the chosen size: 0.575, with the head: 0.3931,
        roads: 0.5058, trained: 0.3901}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.284, 0.278, 0.291]
        fast: [0.653, 0.642, 0.663]
        balanced: [1.596, 1.574, 1.647]
        shipped: [11.145, 10.975, 11.381]
        at the chosen size: [2.867, 2.775, 2.919]
        with the head: [1.48, 1.447, 1.505]
        roads: [2.24, 2.185, 2.28]
        trained: [1.488, 1.44, 1.501]
      dis_ms: 12.5
demo:
  commit: ecdee25
  machine: AMD EPYC, 2 cores
  figures: {zero flow: 7.923, after pretrain: 0.789, after distill: 0.426, DIS: 0.772}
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
drives:
  commit: 9e98113e
  machine: AMD EPYC, 2 cores; torch 2.13.0+cpu, 1 threads
  figures:
    bridge: {balanced: 17.013, roads: 2.522, raft: 2.174}
    drive: {balanced: 17.028, roads: 3.26, raft: 2.461}
    highway: {balanced: 18.582, roads: 2.372, raft: 1.939}
    highway_backwards: {balanced: 14.094, roads: 1.174, raft: 1.094}
    highway_doubled: {balanced: 43.324, roads: 6.76, raft: 5.881}
    highway_standing: {balanced: 0.04, roads: 0.013, raft: 0.028}
    kitti_drive: {balanced: 4.219, roads: 3.737, raft: 2.488}
    kitti_drive_2015: {balanced: 2.242, roads: 2.212, raft: 2.027}
    night-road: {balanced: 14.211, roads: 3.594, raft: 2.213}
    reflections: {balanced: 14.63, roads: 9.901, raft: 2.041}
    sample: {balanced: 6.957, roads: 1.873, raft: 1.748}
    two-lane: {balanced: 17.308, roads: 1.593, raft: 3.133}
    viaduct: {balanced: 23.335, roads: 1.785, raft: 3.203}
    wet: {balanced: 6.922, roads: 1.205, raft: 1.855}
students:
  commit: 9e98113e
  machine: AMD EPYC, 2 cores; torch 2.13.0+cpu, 1 threads
  figures:
    bridge: {raft: 2.174, no_student: 2.331}
    night-road: {raft: 2.213, no_student: 1.924}
    reflections: {raft: 2.041, no_student: 14.627}
    two-lane: {raft: 3.133, no_student: 4.109}
    viaduct: {raft: 3.203, no_student: 3.904}
    wet: {raft: 1.855, plain: 1.353, no_student: 2.084, two_rounds: 2.778}

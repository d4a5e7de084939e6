# The manual's results. After a change, run: python -m benchmarks.results
headline:
  commit: 32191b4
  machine: Intel(R) Xeon(R) Processor @ 2.00GHz, 2 cores; torch 2.13.0+cpu, 1 threads
  figures:
    room_test:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      test: room_test
      frame: [384, 512]
      epe: {DIS: 0.7719, fastest: 0.4534, fast: 0.4452, balanced: 0.3602, shipped: 0.5318, at the chosen size: 0.575, with the head: 0.3811,
        trained: 0.3743}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.279, 0.191, 0.445]
        fast: [0.714, 0.5, 1.019]
        balanced: [1.821, 1.277, 2.636]
        shipped: [10.152, 6.935, 17.71]
        at the chosen size: [2.862, 1.939, 4.468]
        with the head: [1.51, 0.972, 2.193]
        trained: [1.48, 0.965, 2.172]
      dis_ms: 45
cameras:
  commit: 32191b4
  machine: Intel(R) Xeon(R) Processor @ 2.00GHz, 2 cores; torch 2.13.0+cpu, 1 threads
  figures:
    light_rain:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 1.785, fastest: 0.5945, fast: 0.6657, balanced: 0.5757, shipped: 0.9443, at the chosen size: 0.997, with the head: 0.6278,
        trained: 0.5681}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.287, 0.268, 0.37]
        fast: [0.716, 0.684, 0.887]
        balanced: [1.889, 1.609, 2.129]
        shipped: [10.202, 8.704, 13.007]
        at the chosen size: [1.377, 1.038, 2.088]
        with the head: [0.928, 0.715, 1.047]
        trained: [0.92, 0.618, 1.329]
      dis_ms: 44
    rain:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 3.8876, fastest: 1.8515, fast: 2.4692, balanced: 1.7145, shipped: 2.7826, at the chosen size: 3.0575, with the head: 2.7309,
        trained: 1.0105}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.277, 0.245, 0.293]
        fast: [0.735, 0.693, 0.756]
        balanced: [2.019, 1.906, 2.15]
        shipped: [10.237, 9.448, 13.948]
        at the chosen size: [1.323, 1.134, 1.519]
        with the head: [0.931, 0.875, 1.004]
        trained: [0.949, 0.831, 1.062]
      dis_ms: 44
    night:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 1.3894, fastest: 0.7466, fast: 0.824, balanced: 0.6937, shipped: 1.2018, at the chosen size: 1.0884, with the head: 0.8301,
        trained: 0.7178}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.291, 0.269, 0.328]
        fast: [0.723, 0.686, 0.875]
        balanced: [1.869, 1.646, 2.585]
        shipped: [10.243, 8.075, 11.444]
        at the chosen size: [1.346, 0.958, 2.192]
        with the head: [0.908, 0.614, 1.44]
        trained: [0.897, 0.611, 1.501]
      dis_ms: 44
    snow:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 1.0692, fastest: 0.4223, fast: 0.5359, balanced: 0.4548, shipped: 0.537, at the chosen size: 0.7395, with the head: 0.5334,
        trained: 0.4205}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.31, 0.304, 0.313]
        fast: [0.774, 0.762, 0.788]
        balanced: [1.947, 1.912, 2.038]
        shipped: [10.923, 10.732, 13.515]
        at the chosen size: [1.311, 1.295, 1.33]
        with the head: [0.924, 0.912, 0.948]
        trained: [0.929, 0.921, 0.945]
      dis_ms: 51
    kitti:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 4.4847, fastest: 4.4359, fast: 3.8004, balanced: 3.1241, shipped: 3.0906, at the chosen size: 3.2937, with the head: 3.1847,
        trained: 2.9977}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.26, 0.255, 0.276]
        fast: [0.728, 0.699, 0.776]
        balanced: [2.134, 2.043, 2.248]
        shipped: [9.864, 9.501, 13.046]
        at the chosen size: [2.658, 2.49, 2.824]
        with the head: [1.454, 1.384, 1.551]
        trained: [1.454, 1.386, 1.65]
      dis_ms: 105
    icl:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 1.2117, fastest: 0.3237, fast: 0.3938, balanced: 0.4165, shipped: 0.8601, at the chosen size: 0.4823, with the head: 0.1759,
        trained: 0.1759}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.29, 0.288, 0.292]
        fast: [0.716, 0.692, 0.726]
        balanced: [1.787, 1.724, 1.824]
        shipped: [10.769, 10.451, 10.978]
        at the chosen size: [1.131, 1.114, 1.211]
        with the head: [0.882, 0.872, 0.939]
        trained: [0.89, 0.875, 0.922]
      dis_ms: 64
    tartanair:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 9.6501, fastest: 5.2669, fast: 5.1365, balanced: 9.0499, shipped: 11.2117, at the chosen size: 5.1781, with the head: 4.5624,
        trained: 3.0006}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.312, 0.287, 0.377]
        fast: [0.758, 0.726, 0.825]
        balanced: [2.083, 1.948, 2.217]
        shipped: [10.321, 10.282, 10.73]
        at the chosen size: [1.125, 1.105, 1.145]
        with the head: [0.864, 0.845, 0.892]
        trained: [0.856, 0.837, 0.887]
      dis_ms: 66
    fixed:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 0.6731, fastest: 1.3314, fast: 0.831, balanced: 0.6595, shipped: 0.7503, at the chosen size: 1.8989, with the head: 0.2831,
        trained: 0.2663}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.282, 0.277, 0.289]
        fast: [0.708, 0.696, 0.725]
        balanced: [1.827, 1.788, 1.901]
        shipped: [9.84, 9.59, 10.1]
        at the chosen size: [1.2, 1.124, 1.277]
        with the head: [0.891, 0.865, 1.042]
        trained: [0.891, 0.867, 0.977]
      dis_ms: 62
    sintel:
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
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      epe: {DIS: 0.764, fastest: 0.3931, fast: 0.4116, balanced: 0.3564, shipped: 0.6193, at the chosen size: 0.5404, with the head: 0.3597,
        trained: 0.354}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.282, 0.267, 0.286]
        fast: [0.719, 0.688, 0.738]
        balanced: [1.79, 1.732, 1.939]
        shipped: [10.457, 9.844, 10.778]
        at the chosen size: [1.198, 1.153, 1.255]
        with the head: [0.88, 0.836, 0.914]
        trained: [0.883, 0.841, 0.922]
      dis_ms: 69
    sky:
      size: {shrink: 4, fine_iterations: 0, head: true, binning: 2}
      epe: {DIS: 3.8221, fastest: 0.2026, fast: 0.1872, balanced: 0.1762, shipped: 7.2603, at the chosen size: 1.3704, with the head: 0.2511,
        trained: 0.2457}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.234, 0.183, 0.241]
        fast: [0.733, 0.552, 0.78]
        balanced: [1.983, 1.518, 2.052]
        shipped: [10.273, 7.85, 12.09]
        at the chosen size: [0.478, 0.396, 0.607]
        with the head: [0.157, 0.127, 0.204]
        trained: [0.156, 0.126, 0.185]
      dis_ms: 494
    facade:
      size: {shrink: 4, fine_iterations: 0, head: true, binning: 2}
      epe: {DIS: 1.8937, fastest: 0.225, fast: 0.2107, balanced: 0.1853, shipped: 1.4802, at the chosen size: 4.0424, with the head: 0.3772,
        trained: 0.3831}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.226, 0.176, 0.237]
        fast: [0.626, 0.5, 0.657]
        balanced: [1.793, 1.591, 1.852]
        shipped: [8.904, 8.239, 9.669]
        at the chosen size: [0.461, 0.337, 0.553]
        with the head: [0.15, 0.122, 0.168]
        trained: [0.151, 0.143, 0.17]
      dis_ms: 777
    tum_1080p:
      size: {shrink: 4, fine_iterations: 0, head: true, binning: 2}
      epe: {DIS: 3.3869, fastest: 1.2406, fast: 1.3742, balanced: 1.509, shipped: 6.2761, at the chosen size: 2.1428, with the head: 1.1835,
        trained: 1.1943}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.222, 0.197, 0.28]
        fast: [0.704, 0.602, 0.881]
        balanced: [1.818, 1.565, 2.563]
        shipped: [9.572, 6.963, 12.516]
        at the chosen size: [0.452, 0.285, 0.697]
        with the head: [0.15, 0.09, 0.233]
        trained: [0.144, 0.09, 0.233]
      dis_ms: 618
    tum_4k:
      size: {shrink: 4, fine_iterations: 0, head: true, binning: 4}
      epe: {DIS: 8.2852, fastest: 2.8295, fast: 3.9669, balanced: 7.8445, shipped: 53.1476, at the chosen size: 4.2978, with the head: 2.4199,
        trained: 2.3676}
      time:
        DIS: [1.0, 1.0, 1.0]
        fastest: [0.254, 0.229, 0.321]
        fast: [0.875, 0.813, 1.061]
        balanced: [2.599, 2.461, 2.848]
        shipped: [3.213, 2.768, 4.508]
        at the chosen size: [0.335, 0.298, 0.419]
        with the head: [0.069, 0.061, 0.074]
        trained: [0.07, 0.061, 0.089]
      dis_ms: 2083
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

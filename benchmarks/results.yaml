# The manual's results. After a change, run: python -m benchmarks.results
headline:
  commit: 6deea00f
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 1 threads
  figures:
    room:
      speed: fast
      test: room_test
      frame: [384, 512]
      epe: {DIS: 0.7719, balanced: 0.3744, fast: 0.4008, trained: 0.3952}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.263, 0.728, 1.645]
        fast: [0.582, 0.39, 0.835]
        trained: [0.58, 0.372, 1.267]
      dis_ms: 23.5
    drive:
      speed: fast
      test: drive_test
      frame: [360, 640]
      epe: {DIS: 6.5767, balanced: 2.4139, fast: 3.7185, trained: 2.8657}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.174, 0.751, 1.577]
        fast: [0.532, 0.407, 0.625]
        trained: [0.537, 0.439, 0.624]
      dis_ms: 26.6
cameras:
  commit: 73666d90
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 1 threads
  figures:
    bridge balanced:
      speed: balanced
      test: test
      frame: [720, 1280]
      epe: {DIS: 13.8358, balanced: 4.5202, fast: 3.0431, trained: 4.5202}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.46, 1.387, 1.694]
        fast: [0.645, 0.609, 0.884]
        trained: [1.483, 1.457, 1.516]
      dis_ms: 117.0
    night-road balanced:
      speed: balanced
      test: test
      frame: [720, 1280]
      epe: {DIS: 13.6401, balanced: 3.0181, fast: 4.8971, trained: 3.0181}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.431, 0.825, 1.9]
        fast: [0.848, 0.642, 1.064]
        trained: [1.549, 0.779, 2.334]
      dis_ms: 220.2
    reflections balanced:
      speed: balanced
      test: test
      frame: [360, 640]
      epe: {DIS: 14.5827, balanced: 9.0809, fast: 14.607, trained: 2.261}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.441, 1.326, 1.608]
        fast: [0.674, 0.443, 0.741]
        trained: [1.415, 0.901, 1.917]
      dis_ms: 44.4
    two-lane balanced:
      speed: balanced
      test: test
      frame: [360, 640]
      epe: {DIS: 16.7769, balanced: 1.98, fast: 3.8562, trained: 1.98}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.536, 1.305, 1.564]
        fast: [0.704, 0.597, 0.916]
        trained: [1.525, 1.31, 1.567]
      dis_ms: 40.5
    viaduct balanced:
      speed: balanced
      test: test
      frame: [360, 540]
      epe: {DIS: 21.8541, balanced: 2.5928, fast: 7.1165, trained: 2.577}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.506, 1.444, 1.531]
        fast: [0.696, 0.689, 0.704]
        trained: [1.49, 1.457, 1.57]
      dis_ms: 25.5
    wet balanced:
      speed: balanced
      test: test
      frame: [360, 640]
      epe: {DIS: 6.4456, balanced: 1.2201, fast: 2.7061, trained: 1.2201}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.494, 1.427, 1.548]
        fast: [0.696, 0.65, 0.706]
        trained: [1.51, 1.443, 1.58]
      dis_ms: 28.9
    highway balanced:
      speed: balanced
      test: test
      frame: [540, 960]
      epe: {DIS: 16.0568, balanced: 1.8438, fast: 2.1091, trained: 1.8438}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.316, 1.158, 1.544]
        fast: [0.575, 0.381, 0.64]
        trained: [1.369, 1.008, 1.458]
      dis_ms: 77.5
    kitti balanced:
      speed: balanced
      test: test
      frame: [370, 1226]
      epe: {DIS: 16.0771, balanced: 2.5917, fast: 4.7391, trained: 2.5917}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.473, 0.982, 1.649]
        fast: [0.63, 0.404, 0.805]
        trained: [1.499, 0.909, 1.921]
      dis_ms: 59.8
    kitti_2015 balanced:
      speed: balanced
      test: test_2015
      frame: [375, 1242]
      epe: {DIS: 8.26, balanced: 2.5721, fast: 3.3465, trained: 2.5721}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.376, 0.971, 1.569]
        fast: [0.595, 0.418, 0.635]
        trained: [1.372, 0.991, 1.72]
      dis_ms: 62.4
    tum balanced:
      speed: balanced
      test: test
      frame: [480, 640]
      epe: {DIS: 0.764, balanced: 0.342, fast: 0.3532, trained: 0.3554}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.392, 1.145, 1.671]
        fast: [0.632, 0.519, 0.681]
        trained: [1.4, 1.17, 2.322]
      dis_ms: 43.5
    snow balanced:
      speed: balanced
      test: test
      frame: [416, 560]
      epe: {DIS: 1.0692, balanced: 0.5118, fast: 0.5213, trained: 0.5118}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.542, 1.369, 2.204]
        fast: [0.719, 0.534, 0.731]
        trained: [1.543, 1.177, 2.398]
      dis_ms: 41.7
    facade balanced:
      speed: balanced
      test: test
      frame: [1920, 1080]
      epe: {DIS: 1.8937, balanced: 0.1908, fast: 0.1973, trained: 0.1908}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [0.998, 0.904, 1.012]
        fast: [0.554, 0.522, 0.613]
        trained: [1.014, 0.966, 1.5]
      dis_ms: 451.6
    icl balanced:
      speed: balanced
      test: test
      frame: [480, 640]
      epe: {DIS: 1.2117, balanced: 0.3009, fast: 0.2735, trained: 0.237}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.334, 0.939, 2.665]
        fast: [0.746, 0.368, 1.238]
        trained: [1.338, 0.782, 2.774]
      dis_ms: 41.9
    tartanair balanced:
      speed: balanced
      test: test
      frame: [480, 640]
      epe: {DIS: 9.6501, balanced: 4.1021, fast: 4.0414, trained: 3.3458}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.551, 1.369, 1.919]
        fast: [0.732, 0.587, 0.782]
        trained: [1.548, 0.946, 2.042]
      dis_ms: 59.0
    sintel_clean balanced:
      speed: balanced
      test: test_clean
      frame: [436, 1024]
      epe: {DIS: 8.3427, balanced: 3.6155, fast: 3.6222, trained: 3.461}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.437, 1.433, 1.568]
        fast: [0.643, 0.624, 0.672]
        trained: [1.515, 1.424, 1.645]
      dis_ms: 57.1
    sintel_final balanced:
      speed: balanced
      test: test_final
      frame: [436, 1024]
      epe: {DIS: 22.4971, balanced: 17.6094, fast: 18.1862, trained: 18.3042}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.472, 1.31, 1.646]
        fast: [0.608, 0.529, 0.694]
        trained: [1.466, 1.24, 2.046]
      dis_ms: 61.7
    heavy_rain balanced:
      speed: balanced
      test: test
      frame: [384, 512]
      epe: {DIS: 2.3333, balanced: 1.0138, fast: 0.8683, trained: 0.8114}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.229, 1.184, 1.308]
        fast: [0.611, 0.482, 0.753]
        trained: [1.256, 0.925, 1.315]
      dis_ms: 23.4
    night balanced:
      speed: balanced
      test: test
      frame: [384, 512]
      epe: {DIS: 1.4521, balanced: 0.7821, fast: 0.7133, trained: 0.703}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.373, 0.729, 1.668]
        fast: [0.659, 0.343, 0.882]
        trained: [1.443, 0.761, 1.614]
      dis_ms: 26.4
    fixed balanced:
      speed: balanced
      test: test
      frame: [448, 640]
      epe: {DIS: 0.6731, balanced: 0.256, fast: 0.2979, trained: 0.256}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.52, 1.436, 1.769]
        fast: [0.677, 0.462, 0.949]
        trained: [1.522, 1.052, 2.026]
      dis_ms: 46.6
    fixed_night balanced:
      speed: balanced
      test: test
      frame: [448, 640]
      epe: {DIS: 1.2425, balanced: 1.224, fast: 1.3134, trained: 1.224}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.46, 1.161, 1.542]
        fast: [0.675, 0.544, 0.693]
        trained: [1.467, 1.186, 1.813]
      dis_ms: 48.6
demo:
  commit: 6deea00f
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 2 threads
  figures: {zero flow: 7.923, after pretrain: 0.804, after distill: 0.384, DIS: 0.772}
stages:
  commit: bc1c70c5
  machine: AMD EPYC, 2 cores; torch 2.13.0+cpu, 2 threads
  figures:
    stage1:
      epe: {Sintel: 18.1, KITTI: 6.26}
      ratio: [1.0, 1.0, 1.0]
      hours: 0.18
    doubled:
      epe: {Sintel: 17.51, KITTI: 6.38}
      ratio: [0.99, 0.94, 1.03]
      hours: 0.42
    stage2:
      epe: {Sintel: 17.26, KITTI: 4.62}
      ratio: [0.86, 0.8, 0.93]
      hours: 2.07
    stage3:
      epe: {Sintel: 17.22, KITTI: 3.92}
      ratio: [0.78, 0.7, 0.86]
      hours: 0.26
    own_labels:
      epe: {Sintel: 16.79, KITTI: 4.55}
      ratio: [0.82, 0.71, 0.96]
      ratio_of_stage3: [0.94, 0.82, 1.08]
      hours: 0.3
    unsupervised:
      epe: {Sintel: 18.23, KITTI: 6.09}
      ratio: [0.98, 0.61, 1.6]
      ratio_of_stage3: [0.79, 0.48, 1.3]
      hours: 0.17
    paper:
      epe: {Sintel: 18.99, KITTI: 4.53}
      ratio: [0.83, 0.77, 0.91]
      ratio_of_stage3: [0.93, 0.88, 0.99]
      hours: 0.08
    DIS:
      epe: {Sintel: 17.78, KITTI: 8.68}
      ratio: [1.06, 0.94, 1.19]

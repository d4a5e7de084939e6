# The manual's results. After a change, run: python -m benchmarks.results
headline:
  commit: c8f74d96
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 1 threads
  figures:
    room:
      speed: balanced
      test: room_test
      frame: [384, 512]
      epe: {DIS: 0.7719, balanced: 0.4122, fast: 0.4003, trained: 0.4122}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.479, 1.224, 2.844]
        fast: [0.697, 0.549, 0.871]
        trained: [1.473, 1.189, 2.916]
      dis_ms: 26.3
    drive:
      speed: balanced
      test: drive_test
      frame: [360, 640]
      epe: {DIS: 6.5767, balanced: 2.5647, fast: 3.7227, trained: 2.5647}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.461, 0.931, 2.333]
        fast: [0.672, 0.43, 1.056]
        trained: [1.411, 0.902, 2.242]
      dis_ms: 30.9
cameras:
  commit: e2ba8be7
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 1 threads
  figures:
    reflections balanced:
      speed: balanced
      test: test
      frame: [360, 640]
      epe: {DIS: 14.5827, balanced: 8.9849, fast: 14.6059, trained: 3.6467}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.51, 1.428, 1.85]
        fast: [0.717, 0.653, 0.784]
        trained: [1.503, 1.267, 1.74]
      dis_ms: 28.9
    viaduct fast:
      speed: fast
      test: test
      frame: [360, 540]
      epe: {DIS: 21.8541, balanced: 3.4849, fast: 6.911, trained: 5.6689}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.522, 1.251, 1.936]
        fast: [0.675, 0.438, 0.778]
        trained: [0.643, 0.502, 0.726]
      dis_ms: 28.1
    icl balanced:
      speed: balanced
      test: test
      frame: [480, 640]
      epe: {DIS: 1.2117, balanced: 0.36, fast: 0.2849, trained: 0.36}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.703, 1.49, 2.518]
        fast: [0.723, 0.54, 0.976]
        trained: [1.599, 1.15, 2.25]
      dis_ms: 48.8
    sintel_clean balanced:
      speed: balanced
      test: test_clean
      frame: [436, 1024]
      epe: {DIS: 8.3427, balanced: 3.6024, fast: 3.6918, trained: 3.6024}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.58, 1.501, 1.635]
        fast: [0.673, 0.65, 0.724]
        trained: [1.596, 1.526, 1.621]
      dis_ms: 97.3
demo:
  commit: d882f70d
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 2 threads
  figures: {zero flow: 7.923, after pretrain: 0.837, after distill: 0.403, DIS: 0.772}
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

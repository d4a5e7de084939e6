# Written by benchmarks/shipped_errors.py.
alone:
  epe:
    chairs: 2.8557
    eth3d: 0.7856
    kitti2015: 3.0514
    kitti_stereo: 1.47
    middlebury: 0.2081
    middlebury2014: 9.1926
    oxford: 3.7859
    piv: 0.1713
    room_test: 0.4222
    sintel_alley_1: 0.1769
    sintel_clean: 4.5833
    sintel_final: 20.676
  sha256:
    mdflow/inference/weights/stages.safetensors: 5929535b76c1746900c5ae413dc548365787b8391f9219909ecde1994653ed29
    teachers/weights/fastflownet_default.safetensors: 85b87c61516d25790e0693584f00f794500b2e0f290723f67662f37186ba1203
balanced:
  epe:
    chairs: 2.0473
    eth3d: 0.75
    kitti2015: 2.5721
    kitti_stereo: 1.3548
    middlebury: 0.2016
    middlebury2014: 8.408
    oxford: 1.6711
    piv: 0.1617
    room_test: 0.3744
    sintel_alley_1: 0.1714
    sintel_clean: 3.6155
    sintel_final: 17.6089
  sha256:
    mdflow/inference/weights/stages.safetensors: 5929535b76c1746900c5ae413dc548365787b8391f9219909ecde1994653ed29
    teachers/weights/fastflownet_default.safetensors: 85b87c61516d25790e0693584f00f794500b2e0f290723f67662f37186ba1203
best:
  epe:
    chairs: 1.9161
    eth3d: 0.6952
    kitti2015: 2.7514
    kitti_stereo: 1.3467
    middlebury: 0.1546
    middlebury2014: 8.2577
    oxford: 1.76
    piv: 0.1222
    room_test: 0.3771
    sintel_alley_1: 0.146
    sintel_clean: 3.6361
    sintel_final: 17.7295
  sha256:
    mdflow/inference/weights/best.safetensors: 30e4183aa72062f6e161293544b43fafbec66e57f12be8658a4549485742f0d1
    mdflow/inference/weights/stages.safetensors: 5929535b76c1746900c5ae413dc548365787b8391f9219909ecde1994653ed29
    teachers/weights/fastflownet_default.safetensors: 85b87c61516d25790e0693584f00f794500b2e0f290723f67662f37186ba1203
dis:
  epe:
    chairs: 3.1112
    eth3d: 1.076
    kitti2015: 8.26
    kitti_stereo: 1.6402
    middlebury: 0.3364
    middlebury2014: 11.4128
    oxford: 35.8345
    piv: 0.3286
    room_test: 0.7719
    sintel_alley_1: 0.2981
    sintel_clean: 8.3427
    sintel_final: 22.4971
  sha256: {}
fast:
  epe:
    chairs: 2.5574
    eth3d: 0.876
    kitti2015: 3.3469
    kitti_stereo: 1.4817
    middlebury: 0.2161
    middlebury2014: 6.1611
    oxford: 1.1503
    piv: 0.2257
    room_test: 0.4008
    sintel_alley_1: 0.1957
    sintel_clean: 3.6221
    sintel_final: 18.1861
  sha256:
    mdflow/inference/weights/stages.safetensors: 5929535b76c1746900c5ae413dc548365787b8391f9219909ecde1994653ed29
    teachers/weights/fastflownet_default.safetensors: 85b87c61516d25790e0693584f00f794500b2e0f290723f67662f37186ba1203
fastest:
  epe:
    chairs: 2.3889
    eth3d: 0.9595
    kitti2015: 4.3235
    kitti_stereo: 1.6754
    middlebury: 0.3734
    middlebury2014: 6.7311
    oxford: 2.3795
    piv: 0.6151
    room_test: 0.447
    sintel_alley_1: 0.3285
    sintel_clean: 4.2641
    sintel_final: 19.0227
  sha256:
    mdflow/inference/weights/stages.safetensors: 5929535b76c1746900c5ae413dc548365787b8391f9219909ecde1994653ed29
    teachers/weights/fastflownet_default.safetensors: 85b87c61516d25790e0693584f00f794500b2e0f290723f67662f37186ba1203
fastflownet:
  epe:
    chairs: 2.8557
    eth3d: 0.7856
    kitti2015: 3.045
    kitti_stereo: 1.47
    middlebury: 0.2083
    middlebury2014: 9.1926
    oxford: 3.7859
    piv: 0.1713
    room_test: 0.4222
    sintel_alley_1: 0.177
    sintel_clean: 4.5833
    sintel_final: 20.676
  sha256:
    teachers/weights/fastflownet_default.safetensors: 85b87c61516d25790e0693584f00f794500b2e0f290723f67662f37186ba1203
ladderflow:
  epe:
    chairs: 2.1185
    eth3d: 0.9775
    kitti2015: 6.2981
    kitti_stereo: 1.5918
    middlebury: 0.3363
    middlebury2014: 8.4468
    oxford: 3.0638
    piv: 0.5831
    room_test: 0.6209
    sintel_alley_1: 0.2699
    sintel_clean: 4.6501
    sintel_final: 19.1602
  sha256:
    teachers/weights/ladderflow.safetensors: 05a6f88aac4b42e13a537446ad6fd9c49f1d1179f84a2cd4c3cb273a3ec70c13
lightflow:
  epe:
    chairs: 5.8304
    eth3d: 5.0032
    kitti2015: 15.8845
    kitti_stereo: 25.7559
    middlebury: 1.5388
    middlebury2014: 33.4711
    oxford: 64.74
    piv: 0.761
    room_test: 2.3867
    sintel_alley_1: 0.8541
    sintel_clean: 12.4179
    sintel_final: 33.7959
  sha256:
    teachers/weights/lightflow.safetensors: 7d5f3dcf2f5008db1259b902a65b16979eef997c60b389c24b70a8898d83db7c
pwcnet:
  epe:
    chairs: 2.3326
    eth3d: 0.9735
    kitti2015: 3.6346
    kitti_stereo: 1.7267
    middlebury: 0.3596
    middlebury2014: 6.7803
    oxford: 7.2964
    piv: 0.6661
    room_test: 0.6054
    sintel_alley_1: 0.2818
    sintel_clean: 8.3756
    sintel_final: 21.4355
  sha256:
    teachers/weights/pwcnet.safetensors: 812b031153b9cca92a97cd0b7ad1119741584a069305b010505df5880da5b63b
raft:
  epe:
    chairs: 2.3206
    eth3d: 1.0795
    kitti2015: 3.5318
    kitti_stereo: 1.5732
    middlebury: 0.3991
    middlebury2014: 5.306
    oxford: 10.4332
    piv: 0.7716
    room_test: 0.5543
    sintel_alley_1: 0.2642
    sintel_clean: 4.9893
    sintel_final: 20.7616
  sha256:
    teachers/weights/raft.safetensors: fe2210d502561fc86dcd4acb32d913ea553ea15a85bfebb416dd0940b35004fc
raft_small:
  epe:
    chairs: 1.9508
    eth3d: 0.8178
    kitti2015: 2.9221
    kitti_stereo: 1.3547
    middlebury: 0.1586
    middlebury2014: 4.687
    oxford: 10.7055
    piv: 0.2026
    room_test: 0.5041
    sintel_alley_1: 0.1518
    sintel_clean: 3.4701
    sintel_final: 20.6201
  sha256:
    teachers/weights/raft_small.safetensors: a67e9051a977b3caf17e27f54c0ab78ab710e69c5714adbe2611ef0a4bca4322
raft_small=raft-small.pth:
  epe:
    chairs: 1.4857
    eth3d: 0.7486
    kitti2015: 2.8383
    kitti_stereo: 1.6355
    middlebury: 0.3645
    middlebury2014: 5.5133
    oxford: 4.4586
    piv: 0.918
    room_test: 0.4754
    sintel_alley_1: 0.2422
    sintel_clean: 1.915
    sintel_final: 12.8682
  sha256: {}
zero:
  epe:
    chairs: 9.0207
    eth3d: 11.2852
    kitti2015: 20.9819
    kitti_stereo: 33.403
    middlebury: 3.6993
    middlebury2014: 38.6396
    oxford: 68.214
    piv: 1.5331
    room_test: 7.9235
    sintel_alley_1: 2.8025
    sintel_clean: 16.1416
    sintel_final: 37.159
  sha256: {}

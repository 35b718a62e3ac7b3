;; Computes the units of a sparse network for 32 rows at once (sparseBackend.ts). A slot is the 32 singles of one input
;; or unit. A program is a list of units in 32-bit words: the address of the unit's slot, its bias, its floor and its
;; number of weights, and then the address of a slot and a weight for each of them. No branch or address depends on a row.
(module
  (memory (export "memory") 1)

  ;; For each unit from $at to $end: slot = max(floor, sum of weight * slot + bias). NaN stays NaN.
  (func (export "computeUnits") (param $at i32) (param $end i32)
    (local $unit i32) (local $last i32) (local $slot i32) (local $x v128) (local $floor v128)
    (local $s0 v128) (local $s1 v128) (local $s2 v128) (local $s3 v128)
    (local $s4 v128) (local $s5 v128) (local $s6 v128) (local $s7 v128)
    (loop $units
      (local.set $unit (local.get $at))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (local.set $last (i32.add (local.get $at) (i32.shl (i32.load offset=12 (local.get $unit)) (i32.const 3))))
      (local.set $s0 (local.tee $s1 (local.tee $s2 (local.tee $s3 (v128.const i32x4 0 0 0 0)))))
      (local.set $s4 (local.tee $s5 (local.tee $s6 (local.tee $s7 (v128.const i32x4 0 0 0 0)))))
      (block $summed
        (loop $weights
          (br_if $summed (i32.ge_u (local.get $at) (local.get $last)))
          (local.set $slot (i32.load (local.get $at)))
          (local.set $x (v128.load32_splat offset=4 (local.get $at)))
          (local.set $s0 (f32x4.add (local.get $s0) (f32x4.mul (local.get $x) (v128.load (local.get $slot)))))
          (local.set $s1 (f32x4.add (local.get $s1) (f32x4.mul (local.get $x) (v128.load offset=16 (local.get $slot)))))
          (local.set $s2 (f32x4.add (local.get $s2) (f32x4.mul (local.get $x) (v128.load offset=32 (local.get $slot)))))
          (local.set $s3 (f32x4.add (local.get $s3) (f32x4.mul (local.get $x) (v128.load offset=48 (local.get $slot)))))
          (local.set $s4 (f32x4.add (local.get $s4) (f32x4.mul (local.get $x) (v128.load offset=64 (local.get $slot)))))
          (local.set $s5 (f32x4.add (local.get $s5) (f32x4.mul (local.get $x) (v128.load offset=80 (local.get $slot)))))
          (local.set $s6 (f32x4.add (local.get $s6) (f32x4.mul (local.get $x) (v128.load offset=96 (local.get $slot)))))
          (local.set $s7 (f32x4.add (local.get $s7) (f32x4.mul (local.get $x) (v128.load offset=112 (local.get $slot)))))
          (local.set $at (i32.add (local.get $at) (i32.const 8)))
          (br $weights)))
      (local.set $slot (i32.load (local.get $unit)))
      (local.set $x (v128.load32_splat offset=4 (local.get $unit)))
      (local.set $floor (v128.load32_splat offset=8 (local.get $unit)))
      (v128.store (local.get $slot) (f32x4.pmax (f32x4.add (local.get $s0) (local.get $x)) (local.get $floor)))
      (v128.store offset=16 (local.get $slot) (f32x4.pmax (f32x4.add (local.get $s1) (local.get $x)) (local.get $floor)))
      (v128.store offset=32 (local.get $slot) (f32x4.pmax (f32x4.add (local.get $s2) (local.get $x)) (local.get $floor)))
      (v128.store offset=48 (local.get $slot) (f32x4.pmax (f32x4.add (local.get $s3) (local.get $x)) (local.get $floor)))
      (v128.store offset=64 (local.get $slot) (f32x4.pmax (f32x4.add (local.get $s4) (local.get $x)) (local.get $floor)))
      (v128.store offset=80 (local.get $slot) (f32x4.pmax (f32x4.add (local.get $s5) (local.get $x)) (local.get $floor)))
      (v128.store offset=96 (local.get $slot) (f32x4.pmax (f32x4.add (local.get $s6) (local.get $x)) (local.get $floor)))
      (v128.store offset=112 (local.get $slot) (f32x4.pmax (f32x4.add (local.get $s7) (local.get $x)) (local.get $floor)))
      (br_if $units (i32.lt_u (local.get $at) (local.get $end))))))

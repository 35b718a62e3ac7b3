;; Clips a unit's vector and adds it in whole steps (denseUnits.ts). The vector and the totals each lie at 0 in a
;; memory of their own. Both are doubles, padded to a positive multiple of 64 bytes.
(module
  (memory $vector (export "memory") 1)
  (memory $totals (export "totals") 1)

  ;; totals += floor(vector * steps / max(bound, norm) + 1/2), unless the norm is not finite. Then vector = 0.
  (func (export "addClipped") (param $bytes i32) (param $bound f64) (param $steps f64)
    (local $at i32) (local $squares f64) (local $x v128) (local $factor v128) (local $half v128) (local $isFinite v128)
    (local $a v128) (local $b v128) (local $c v128) (local $d v128)
    (loop $next
      (local.set $a (f64x2.add (local.get $a) (f64x2.mul (local.tee $x (v128.load (local.get $at))) (local.get $x))))
      (local.set $b
        (f64x2.add (local.get $b) (f64x2.mul (local.tee $x (v128.load offset=16 (local.get $at))) (local.get $x))))
      (local.set $c
        (f64x2.add (local.get $c) (f64x2.mul (local.tee $x (v128.load offset=32 (local.get $at))) (local.get $x))))
      (local.set $d
        (f64x2.add (local.get $d) (f64x2.mul (local.tee $x (v128.load offset=48 (local.get $at))) (local.get $x))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 64))) (local.get $bytes))))
    (local.set $a (f64x2.add (f64x2.add (local.get $a) (local.get $b)) (f64x2.add (local.get $c) (local.get $d))))
    (local.set $squares (f64.add (f64x2.extract_lane 0 (local.get $a)) (f64x2.extract_lane 1 (local.get $a))))

    (local.set $isFinite (f64x2.lt (f64x2.splat (local.get $squares)) (f64x2.splat (f64.const inf))))
    (local.set $factor
      (f64x2.splat (f64.div (local.get $steps) (f64.max (local.get $bound) (f64.sqrt (local.get $squares))))))
    (local.set $half (f64x2.splat (f64.const 0.5)))
    (local.set $at (i32.const 0))
    (loop $next
      (local.set $a (f64x2.mul (v128.load (local.get $at)) (local.get $factor)))
      (local.set $b (f64x2.mul (v128.load offset=16 (local.get $at)) (local.get $factor)))
      (v128.store (local.get $at) (v128.const i64x2 0 0))
      (v128.store offset=16 (local.get $at) (v128.const i64x2 0 0))
      (v128.store $totals (local.get $at)
        (f64x2.add
          (v128.load $totals (local.get $at))
          (v128.and (local.get $isFinite) (f64x2.floor (f64x2.add (local.get $a) (local.get $half))))))
      (v128.store $totals offset=16 (local.get $at)
        (f64x2.add
          (v128.load $totals offset=16 (local.get $at))
          (v128.and (local.get $isFinite) (f64x2.floor (f64x2.add (local.get $b) (local.get $half))))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 32))) (local.get $bytes)))))

  ;; vector = totals, and totals = 0.
  (func (export "takeTotals") (param $bytes i32)
    (memory.copy $vector $totals (i32.const 0) (i32.const 0) (local.get $bytes))
    (memory.fill $totals (i32.const 0) (i32.const 0) (local.get $bytes))))

;; Clips a unit's vector and adds it in whole steps (denseUnits.ts). The vector lies at 0, and the totals follow it.
;; Both are doubles, padded with zeros to a positive multiple of 64 bytes.
(module
  (memory (export "memory") 1)

  ;; totals += floor(vector * steps / max(bound, norm) + 1/2), unless the norm is 0 or not finite.
  (func (export "addClipped") (param $bytes i32) (param $bound f64) (param $steps f64)
    (local $at i32) (local $to i32) (local $squares f64) (local $x v128) (local $factor v128) (local $half v128)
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
    (br_if 0
      (i32.eqz (i32.and (f64.gt (local.get $squares) (f64.const 0)) (f64.lt (local.get $squares) (f64.const inf)))))

    (local.set $factor
      (f64x2.splat (f64.div (local.get $steps) (f64.max (local.get $bound) (f64.sqrt (local.get $squares))))))
    (local.set $half (f64x2.splat (f64.const 0.5)))
    (local.set $at (i32.const 0))
    (loop $next
      (v128.store (local.tee $to (i32.add (local.get $at) (local.get $bytes)))
        (f64x2.add
          (v128.load (local.get $to))
          (f64x2.floor (f64x2.add (f64x2.mul (v128.load (local.get $at)) (local.get $factor)) (local.get $half)))))
      (v128.store offset=16 (local.get $to)
        (f64x2.add
          (v128.load offset=16 (local.get $to))
          (f64x2.floor
            (f64x2.add (f64x2.mul (v128.load offset=16 (local.get $at)) (local.get $factor)) (local.get $half)))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 32))) (local.get $bytes))))))

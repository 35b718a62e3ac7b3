;; What every step does to each parameter, on one block of values (passes.ts). All loops take whole
;; vectors: the checks rely on zeros behind the last value, and what the others write there is not read.
(module
  (memory (export "memory") 1)
  ;; Doubles lie at 0, singles at 32768.
  (global (export "blockValues") i32 (i32.const 4096))

  ;; x - x is zero in every bit unless x is NaN or infinite.
  (func (export "finiteSingles") (param $bytes i32) (result i32)
    (local $at i32) (local $x v128) (local $seen v128)
    (loop $next
      (local.set $x (v128.load offset=32768 (local.get $at)))
      (local.set $seen (v128.or (local.get $seen) (f32x4.sub (local.get $x) (local.get $x))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $bytes))))
    (i32.eqz (v128.any_true (local.get $seen))))

  (func (export "finiteDoubles") (param $bytes i32) (result i32)
    (local $at i32) (local $x v128) (local $seen v128)
    (loop $next
      (local.set $x (v128.load (local.get $at)))
      (local.set $seen (v128.or (local.get $seen) (f64x2.sub (local.get $x) (local.get $x))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $bytes))))
    (i32.eqz (v128.any_true (local.get $seen))))

  ;; doubles += singles; $bytes of the singles.
  (func (export "add") (param $bytes i32)
    (local $at i32) (local $doubleAt i32)
    (loop $next
      (v128.store (local.tee $doubleAt (i32.shl (local.get $at) (i32.const 1)))
        (f64x2.add
          (v128.load (local.get $doubleAt))
          (f64x2.promote_low_f32x4 (v128.load64_zero offset=32768 (local.get $at)))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 8))) (local.get $bytes)))))

  ;; singles -= rate * doubles, computed in double precision; $bytes of the singles.
  (func (export "descend") (param $bytes i32) (param $rate f64)
    (local $at i32) (local $rates v128)
    (local.set $rates (f64x2.splat (local.get $rate)))
    (loop $next
      (v128.store64_lane offset=32768 0 (local.get $at)
        (f32x4.demote_f64x2_zero
          (f64x2.sub
            (f64x2.promote_low_f32x4 (v128.load64_zero offset=32768 (local.get $at)))
            (f64x2.mul (local.get $rates) (v128.load (i32.shl (local.get $at) (i32.const 1)))))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 8))) (local.get $bytes)))))

  ;; singles = kept * singles + added * doubles, computed in double precision; $bytes of the singles.
  (func (export "blend") (param $bytes i32) (param $kept f64) (param $added f64)
    (local $at i32) (local $keeps v128) (local $adds v128)
    (local.set $keeps (f64x2.splat (local.get $kept)))
    (local.set $adds (f64x2.splat (local.get $added)))
    (loop $next
      (v128.store64_lane offset=32768 0 (local.get $at)
        (f32x4.demote_f64x2_zero
          (f64x2.add
            (f64x2.mul (local.get $keeps) (f64x2.promote_low_f32x4 (v128.load64_zero offset=32768 (local.get $at))))
            (f64x2.mul (local.get $adds) (v128.load (i32.shl (local.get $at) (i32.const 1)))))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 8))) (local.get $bytes)))))

  ;; As "descend", with singles in the place of the doubles.
  (func (export "descendSingles") (param $bytes i32) (param $rate f64)
    (local $at i32) (local $rates v128)
    (local.set $rates (f64x2.splat (local.get $rate)))
    (loop $next
      (v128.store64_lane offset=32768 0 (local.get $at)
        (f32x4.demote_f64x2_zero
          (f64x2.sub
            (f64x2.promote_low_f32x4 (v128.load64_zero offset=32768 (local.get $at)))
            (f64x2.mul (local.get $rates) (f64x2.promote_low_f32x4 (v128.load64_zero (local.get $at)))))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 8))) (local.get $bytes))))))

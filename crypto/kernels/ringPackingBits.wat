;; Packs 8- to 32-bit values into a little-endian bit string and unpacks them, 16384 at a time
;; (ringPacking.ts).
;;
;; `npm run wasm` assembles this file into ringPackingBitsBytes.ts.
;;
;; Memory, in bytes:
;;            0  values  16384 x u32
;;        65536  packed  65536, and 16 that are written or read beyond them
(module
  (memory (export "memory") 3 3)
  (global (export "blockValues") i32 (i32.const 16384))
  (global (export "valuesAt") i32 (i32.const 0))
  (global (export "packedAt") i32 (i32.const 65536))

  ;; Packs the low $bits of the first $count values, at least one; the last byte is filled up with zeros.
  (func (export "pack") (param $count i32) (param $bits i64)
    (local $at i32) (local $end i32) (local $to i32)
    (local $mask i64) (local $waiting i64) (local $waitingBits i64)
    (local.set $to (i32.const 65536))
    (local.set $end (i32.shl (local.get $count) (i32.const 2)))
    (local.set $mask (i64.sub (i64.shl (i64.const 1) (local.get $bits)) (i64.const 1)))
    (loop $next
      (local.set $waiting
        (i64.or
          (local.get $waiting)
          (i64.shl
            (i64.and (i64.load32_u (local.get $at)) (local.get $mask))
            (local.get $waitingBits))))
      (i64.store (local.get $to) (local.get $waiting))
      ;; Whole bytes are done with: at most seven bits wait for the next value.
      (local.set $waitingBits (i64.add (local.get $waitingBits) (local.get $bits)))
      (local.set $to (i32.add (local.get $to) (i32.wrap_i64 (i64.shr_u (local.get $waitingBits) (i64.const 3)))))
      (local.set $waiting
        (i64.shr_u (local.get $waiting) (i64.and (local.get $waitingBits) (i64.const 56))))
      (local.set $waitingBits (i64.and (local.get $waitingBits) (i64.const 7)))
      (local.set $at (i32.add (local.get $at) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; Adds the first $count packed values to the values, mod 2^$bits.
  (func (export "add") (param $count i32) (param $bits i32)
    (local $at i32) (local $end i32) (local $from i32) (local $mask i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 2)))
    (local.set $mask (i64.sub (i64.shl (i64.const 1) (i64.extend_i32_u (local.get $bits))) (i64.const 1)))
    (loop $next
      (i64.store32
        (local.get $at)
        (i64.and
          (i64.add
            (i64.load32_u (local.get $at))
            (i64.shr_u
              (i64.load offset=65536 (i32.shr_u (local.get $from) (i32.const 3)))
              (i64.extend_i32_u (i32.and (local.get $from) (i32.const 7)))))
          (local.get $mask)))
      (local.set $from (i32.add (local.get $from) (local.get $bits)))
      (local.set $at (i32.add (local.get $at) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; The swizzle that makes lanes of $made bytes from lanes of $given bytes
  (func $order (param $made i32) (param $given i32) (result v128)
    (local $j i32) (local $order v128)
    (loop $next
      (local.set $order
        (i8x16.shuffle 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16
          (local.get $order)
          (i8x16.splat
            (i32.add
              (i32.mul (i32.div_u (local.get $j) (local.get $made)) (local.get $given))
              (i32.rem_u (local.get $j) (local.get $made))))))
      (br_if $next (i32.lt_u (local.tee $j (i32.add (local.get $j) (i32.const 1))) (i32.const 16))))
    (local.get $order))

  ;; As "pack" and "add", for values of so many whole bytes: four at a time.
  (func (export "packBytes") (param $count i32) (param $bytes i32)
    (local $i i32) (local $order v128)
    (local.set $order (call $order (local.get $bytes) (i32.const 4)))
    (loop $next
      (v128.store offset=65536 (i32.mul (local.get $i) (local.get $bytes))
        (i8x16.swizzle (v128.load (i32.shl (local.get $i) (i32.const 2))) (local.get $order)))
      (br_if $next (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 4))) (local.get $count)))))

  (func (export "addBytes") (param $count i32) (param $bytes i32)
    (local $i i32) (local $order v128) (local $mask v128)
    (local.set $order (call $order (i32.const 4) (local.get $bytes)))
    (local.set $mask (i32x4.splat (i32.shr_u (i32.const -1) (i32.sub (i32.const 32) (i32.shl (local.get $bytes) (i32.const 3))))))
    (loop $next
      (v128.store (i32.shl (local.get $i) (i32.const 2))
        (v128.and
          (i32x4.add
            (v128.load (i32.shl (local.get $i) (i32.const 2)))
            (i8x16.swizzle (v128.load offset=65536 (i32.mul (local.get $i) (local.get $bytes))) (local.get $order)))
          (local.get $mask)))
      (br_if $next (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 4))) (local.get $count)))))

  ;; As "add", for values of 64 bits. $count is the number of their words.
  (func (export "addWide") (param $count i32)
    (local $at i32) (local $end i32)
    (local.set $end (i32.shl (local.get $count) (i32.const 2)))
    (loop $next
      (v128.store (local.get $at) (i64x2.add (v128.load (local.get $at)) (v128.load offset=65536 (local.get $at))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $end))))))

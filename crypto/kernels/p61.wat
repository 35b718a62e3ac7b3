;; Vector arithmetic modulo p = 2^61 - 1 (field.ts). An element is one word, reduced to [0, p). A product uses
;; four multiplications of 31- and 30-bit halves, and is reduced using 2^61 = 1. No branch or address depends
;; on elements, so the code is constant time wherever the processor's multiplication is.
;;
;; `npm run wasm` assembles this file into p61Bytes.ts.
;;
;; Memory, in bytes:
;;            0  left     4,096 words
;;        32768  right   32,768 words
;;       294912  total   32,768 words
(module
  (memory (export "memory") 9 9)
  (global (export "leftAt") i32 (i32.const 0))
  (global (export "rightAt") i32 (i32.const 32768))
  (global (export "totalAt") i32 (i32.const 294912))

  ;; Element by element; `stride` is bytes from one element of right to the next, 0 for the same one everywhere.

  ;; total = left + right
  (func (export "add") (param $count i32) (param $stride i32)
    (local $at i32) (local $end i32) (local $from i32) (local $sum i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (local.set $sum (i64.add (i64.load (local.get $at)) (i64.load offset=32768 (local.get $from))))
      ;; Up to 2 p - 1, adding whether it reaches p is taking p away.
      (i64.store offset=294912 (local.get $at)
        (i64.and
          (i64.add
            (local.get $sum)
            (i64.shr_u (i64.add (local.get $sum) (i64.const 1)) (i64.const 61)))
          (i64.const 0x1fffffffffffffff)))
      (local.set $from (i32.add (local.get $from) (local.get $stride)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; total = left - right
  (func (export "subtract") (param $count i32) (param $stride i32)
    (local $at i32) (local $end i32) (local $from i32) (local $difference i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (local.set $difference (i64.sub (i64.load (local.get $at)) (i64.load offset=32768 (local.get $from))))
      ;; Below zero the sign is one: taking it away modulo 2^61 is adding p.
      (i64.store offset=294912 (local.get $at)
        (i64.and
          (i64.sub (local.get $difference) (i64.shr_u (local.get $difference) (i64.const 63)))
          (i64.const 0x1fffffffffffffff)))
      (local.set $from (i32.add (local.get $from) (local.get $stride)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; total = left right
  (func (export "multiply") (param $count i32) (param $stride i32)
    (local $at i32) (local $end i32) (local $from i32)
    (local $a i64) (local $b i64) (local $a0 i64) (local $b0 i64) (local $middle i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (local.set $a (i64.load (local.get $at)))
      (local.set $b (i64.load offset=32768 (local.get $from)))
      (local.set $a0 (i64.and (local.get $a) (i64.const 0x7fffffff)))
      (local.set $b0 (i64.and (local.get $b) (i64.const 0x7fffffff)))
      (local.set $a (i64.shr_u (local.get $a) (i64.const 31)))
      (local.set $b (i64.shr_u (local.get $b) (i64.const 31)))
      (local.set $middle
        (i64.add (i64.mul (local.get $a0) (local.get $b)) (i64.mul (local.get $a) (local.get $b0))))
      ;; Below 2^63 + 2^32.
      (local.set $a
        (i64.add
          (i64.add
            (i64.mul (local.get $a0) (local.get $b0))
            (i64.shl (i64.mul (local.get $a) (local.get $b)) (i64.const 1)))
          (i64.add
            (i64.shr_u (local.get $middle) (i64.const 30))
            (i64.shl (i64.and (local.get $middle) (i64.const 0x3fffffff)) (i64.const 31)))))
      (local.set $a
        (i64.add
          (i64.and (local.get $a) (i64.const 0x1fffffffffffffff))
          (i64.shr_u (local.get $a) (i64.const 61))))
      (i64.store offset=294912 (local.get $at)
        (i64.and
          (i64.add (local.get $a) (i64.shr_u (i64.add (local.get $a) (i64.const 1)) (i64.const 61)))
          (i64.const 0x1fffffffffffffff)))
      (local.set $from (i32.add (local.get $from) (local.get $stride)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; total += left right
  (func (export "multiplyAdd") (param $count i32) (param $stride i32)
    (local $at i32) (local $end i32) (local $from i32)
    (local $a i64) (local $b i64) (local $a0 i64) (local $b0 i64) (local $middle i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (local.set $a (i64.load (local.get $at)))
      (local.set $b (i64.load offset=32768 (local.get $from)))
      (local.set $a0 (i64.and (local.get $a) (i64.const 0x7fffffff)))
      (local.set $b0 (i64.and (local.get $b) (i64.const 0x7fffffff)))
      (local.set $a (i64.shr_u (local.get $a) (i64.const 31)))
      (local.set $b (i64.shr_u (local.get $b) (i64.const 31)))
      (local.set $middle
        (i64.add (i64.mul (local.get $a0) (local.get $b)) (i64.mul (local.get $a) (local.get $b0))))
      ;; Below 2^63 + 2^61 + 2^32.
      (local.set $a
        (i64.add
          (i64.add
            (i64.add (i64.load offset=294912 (local.get $at)) (i64.mul (local.get $a0) (local.get $b0)))
            (i64.shl (i64.mul (local.get $a) (local.get $b)) (i64.const 1)))
          (i64.add
            (i64.shr_u (local.get $middle) (i64.const 30))
            (i64.shl (i64.and (local.get $middle) (i64.const 0x3fffffff)) (i64.const 31)))))
      (local.set $a
        (i64.add
          (i64.and (local.get $a) (i64.const 0x1fffffffffffffff))
          (i64.shr_u (local.get $a) (i64.const 61))))
      (i64.store offset=294912 (local.get $at)
        (i64.and
          (i64.add (local.get $a) (i64.shr_u (i64.add (local.get $a) (i64.const 1)) (i64.const 61)))
          (i64.const 0x1fffffffffffffff)))
      (local.set $from (i32.add (local.get $from) (local.get $stride)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; total = left^(2^times)
  (func (export "squareRepeatedly") (param $count i32) (param $times i32)
    (local $at i32) (local $end i32) (local $left i32) (local $a i64) (local $a0 i64) (local $middle i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (local.set $a (i64.load (local.get $at)))
      (local.set $left (local.get $times))
      (loop $square
        (local.set $a0 (i64.and (local.get $a) (i64.const 0x7fffffff)))
        (local.set $a (i64.shr_u (local.get $a) (i64.const 31)))
        (local.set $middle (i64.mul (local.get $a0) (local.get $a)))
        ;; As in a product, but that what stands in the middle is twice this. Below 2^63 + 2^34.
        (local.set $a
          (i64.add
            (i64.add
              (i64.mul (local.get $a0) (local.get $a0))
              (i64.shl (i64.mul (local.get $a) (local.get $a)) (i64.const 1)))
            (i64.add
              (i64.shr_u (local.get $middle) (i64.const 29))
              (i64.shl (i64.and (local.get $middle) (i64.const 0x1fffffff)) (i64.const 32)))))
        (local.set $a
          (i64.add
            (i64.and (local.get $a) (i64.const 0x1fffffffffffffff))
            (i64.shr_u (local.get $a) (i64.const 61))))
        (local.set $left (i32.sub (local.get $left) (i32.const 1)))
        (br_if $square (local.get $left)))
      (i64.store offset=294912 (local.get $at)
        (i64.and
          (i64.add (local.get $a) (i64.shr_u (i64.add (local.get $a) (i64.const 1)) (i64.const 61)))
          (i64.const 0x1fffffffffffffff)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; total += left right, as matrices by rows: rows x inner times inner x columns
  (func (export "multiplyMatrices") (param $rows i32) (param $inner i32) (param $columns i32)
    (local $row i32) (local $column i32) (local $to i32) (local $left i32) (local $leftEnd i32)
    (local $right i32)
    (local $width i32) (local $sum i64)
    (local $a i64) (local $b i64) (local $a0 i64) (local $b0 i64) (local $middle i64)
    (local.set $width (i32.shl (local.get $columns) (i32.const 3)))
    (loop $nextRow
      (local.set $column (i32.const 0))
      (loop $nextColumn
        (local.set $left (i32.shl (i32.mul (local.get $row) (local.get $inner)) (i32.const 3)))
        (local.set $leftEnd (i32.add (local.get $left) (i32.shl (local.get $inner) (i32.const 3))))
        (local.set $right (local.get $column))
        (local.set $sum (i64.load offset=294912 (local.get $to)))
        (loop $next
          (local.set $a (i64.load (local.get $left)))
          (local.set $b (i64.load offset=32768 (local.get $right)))
          (local.set $a0 (i64.and (local.get $a) (i64.const 0x7fffffff)))
          (local.set $b0 (i64.and (local.get $b) (i64.const 0x7fffffff)))
          (local.set $a (i64.shr_u (local.get $a) (i64.const 31)))
          (local.set $b (i64.shr_u (local.get $b) (i64.const 31)))
          (local.set $middle
            (i64.add (i64.mul (local.get $a0) (local.get $b)) (i64.mul (local.get $a) (local.get $b0))))
          (local.set $sum
            (i64.add
              (local.get $sum)
              (i64.add
                (i64.add
                  (i64.mul (local.get $a0) (local.get $b0))
                  (i64.shl (i64.mul (local.get $a) (local.get $b)) (i64.const 1)))
                (i64.add
                  (i64.shr_u (local.get $middle) (i64.const 30))
                  (i64.shl (i64.and (local.get $middle) (i64.const 0x3fffffff)) (i64.const 31))))))
          ;; Below 2^61 + 8.
          (local.set $sum
            (i64.add
              (i64.and (local.get $sum) (i64.const 0x1fffffffffffffff))
              (i64.shr_u (local.get $sum) (i64.const 61))))
          (local.set $right (i32.add (local.get $right) (local.get $width)))
          (local.set $left (i32.add (local.get $left) (i32.const 8)))
          (br_if $next (i32.lt_u (local.get $left) (local.get $leftEnd))))
        (i64.store offset=294912 (local.get $to)
          (i64.and
            (i64.add (local.get $sum) (i64.shr_u (i64.add (local.get $sum) (i64.const 1)) (i64.const 61)))
            (i64.const 0x1fffffffffffffff)))
        (local.set $to (i32.add (local.get $to) (i32.const 8)))
        (local.set $column (i32.add (local.get $column) (i32.const 8)))
        (br_if $nextColumn (i32.lt_u (local.get $column) (local.get $width))))
      (local.set $row (i32.add (local.get $row) (i32.const 1)))
      (br_if $nextRow (i32.lt_u (local.get $row) (local.get $rows)))))

  ;; total += an element's lower 32 bits and its upper ones, each times the same number below 2^31
  (func $fold (param $at i32) (param $low i64) (param $high i64)
    (local $sum i64)
    ;; Below 2^63 + 2^62 + 2^32.
    (local.set $sum
      (i64.add
        (i64.add (i64.load offset=294912 (local.get $at)) (local.get $low))
        (i64.add
          (i64.shr_u (local.get $high) (i64.const 29))
          (i64.shl (i64.and (local.get $high) (i64.const 0x1fffffff)) (i64.const 32)))))
    (local.set $sum
      (i64.add
        (i64.and (local.get $sum) (i64.const 0x1fffffffffffffff))
        (i64.shr_u (local.get $sum) (i64.const 61))))
    (i64.store offset=294912 (local.get $at)
      (i64.and
        (i64.add (local.get $sum) (i64.shr_u (i64.add (local.get $sum) (i64.const 1)) (i64.const 61)))
        (i64.const 0x1fffffffffffffff))))

  ;; total += the rows of right, each cut to the bits of a mask and times its factor. Left has 8 bytes for each: the
  ;; factor, and all ones where it is negative, for the other bits of an element are p less it. Factors add up to less
  ;; than 2^31.
  ;; @param stride bytes from one row to the next
  (func (export "addBits")
    (param $rows i32) (param $bytes i32) (param $stride i32) (param $maskLow i64) (param $maskHigh i64)
    (local $at i32) (local $factor i32) (local $factorsEnd i32) (local $from i32)
    (local $value v128) (local $times v128) (local $mask v128) (local $first v128) (local $second v128)
    (local.set $mask
      (i64x2.replace_lane 1 (i64x2.splat (local.get $maskLow)) (local.get $maskHigh)))
    (local.set $factorsEnd (i32.shl (local.get $rows) (i32.const 3)))
    (loop $nextColumn
      (local.set $first (v128.const i64x2 0 0))
      (local.set $second (v128.const i64x2 0 0))
      (local.set $from (local.get $at))
      (local.set $factor (i32.const 0))
      (loop $next
        (local.set $value
          (v128.xor
            (v128.and (v128.load offset=32768 (local.get $from)) (local.get $mask))
            (v128.and (v128.load32_splat offset=4 (local.get $factor)) (v128.const i64x2 0x1fffffffffffffff 0x1fffffffffffffff))))
        (local.set $times (v128.load32_splat (local.get $factor)))
        (local.set $first
          (i64x2.add (local.get $first) (i64x2.extmul_low_i32x4_u (local.get $value) (local.get $times))))
        (local.set $second
          (i64x2.add (local.get $second) (i64x2.extmul_high_i32x4_u (local.get $value) (local.get $times))))
        (local.set $from (i32.add (local.get $from) (local.get $stride)))
        (local.set $factor (i32.add (local.get $factor) (i32.const 8)))
        (br_if $next (i32.lt_u (local.get $factor) (local.get $factorsEnd))))
      (call $fold
        (local.get $at)
        (i64x2.extract_lane 0 (local.get $first))
        (i64x2.extract_lane 1 (local.get $first)))
      (call $fold
        (i32.add (local.get $at) (i32.const 8))
        (i64x2.extract_lane 0 (local.get $second))
        (i64x2.extract_lane 1 (local.get $second)))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $nextColumn (i32.lt_u (local.get $at) (local.get $bytes)))))

  ;; total = the lowest 61 bits of left, p as zero
  (func (export "reduceBits") (param $count i32)
    (local $at i32) (local $end i32) (local $value i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (local.set $value (i64.and (i64.load (local.get $at)) (i64.const 0x1fffffffffffffff)))
      (i64.store offset=294912 (local.get $at)
        (i64.and
          (i64.add
            (local.get $value)
            (i64.shr_u (i64.add (local.get $value) (i64.const 1)) (i64.const 61)))
          (i64.const 0x1fffffffffffffff)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; How many elements of left are not below p.
  (func (export "countUnreduced") (param $count i32) (result i32)
    (local $at i32) (local $end i32) (local $found i32)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (local.set $found
        (i32.add
          (local.get $found)
          (i64.ge_u (i64.load (local.get $at)) (i64.const 0x1fffffffffffffff))))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))
    (local.get $found))

  ;; total = `bits` elements for each of left, its bits from `first` on, lowest first
  (func (export "splitBits") (param $count i32) (param $first i32) (param $bits i32)
    (local $at i32) (local $end i32) (local $to i32) (local $bit i32) (local $value i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (local.set $value (i64.shr_u (i64.load (local.get $at)) (i64.extend_i32_u (local.get $first))))
      (local.set $bit (i32.const 0))
      (loop $nextBit
        (i64.store offset=294912 (local.get $to) (i64.and (local.get $value) (i64.const 1)))
        (local.set $value (i64.shr_u (local.get $value) (i64.const 1)))
        (local.set $to (i32.add (local.get $to) (i32.const 8)))
        (local.set $bit (i32.add (local.get $bit) (i32.const 1)))
        (br_if $nextBit (i32.lt_u (local.get $bit) (local.get $bits))))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; total = left / 2^shift, rounded down; shift below 61
  (func (export "shiftRight") (param $count i32) (param $shift i32)
    (local $at i32) (local $end i32)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (i64.store offset=294912 (local.get $at)
        (i64.shr_u (i64.load (local.get $at)) (i64.extend_i32_u (local.get $shift))))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; total = left as whole doubles below 2^60 in absolute value
  (func (export "fromDoubles") (param $count i32)
    (local $at i32) (local $end i32) (local $value i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (local.set $value (i64.trunc_sat_f64_s (f64.load (local.get $at))))
      (i64.store offset=294912 (local.get $at)
        (i64.and
          (i64.sub (local.get $value) (i64.shr_u (local.get $value) (i64.const 63)))
          (i64.const 0x1fffffffffffffff)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))))

;; Converts MPC field elements to and from residues modulo primes, and adds terms to ciphertext polynomials
;; (residues.ts, plaintexts.ts). Quotients are estimated in floating point with a small error, so the
;; remainders, computed exactly modulo 2^64, are small. No branch or address depends on the values.
;;
;; `npm run wasm` assembles this file into residuesBytes.ts.
;;
;; Memory, in bytes:
;;            0  elements   8,192 of up to two words, the low one first
;;       131072  residues   8,192 words
;;       196608  sums       8,192 doubles
;;       262144  polynomial 8,192 words
(module
  (memory (export "memory") 5 5)
  (global (export "elementsAt") i32 (i32.const 0))
  (global (export "residuesAt") i32 (i32.const 131072))
  (global (export "sumsAt") i32 (i32.const 196608))
  (global (export "polynomialAt") i32 (i32.const 262144))

  ;; A number between -2^62 and 2^62 modulo a prime below 2^60, whose inverse is given.
  (func $reduced (param $number i64) (param $prime i64) (param $inverse f64) (result i64)
    (local.set $number
      (i64.sub
        (local.get $number)
        (i64.mul
          (i64.trunc_sat_f64_s (f64.floor (f64.mul (f64.convert_i64_s (local.get $number)) (local.get $inverse))))
          (local.get $prime))))
    ;; Off by one at most, either way.
    (local.set $number
      (i64.add
        (local.get $number)
        (i64.and (i64.shr_s (local.get $number) (i64.const 63)) (local.get $prime))))
    (local.set $number (i64.sub (local.get $number) (local.get $prime)))
    (i64.add
      (local.get $number)
      (i64.and (i64.shr_s (local.get $number) (i64.const 63)) (local.get $prime))))

  ;; A number times another one below the prime, which $ratio is over the prime: one of them is below 2^52, or 1.
  (func $product
    (param $residue i64) (param $factor i64) (param $ratio f64) (param $prime i64) (param $inverse f64) (result i64)
    (call $reduced
      (i64.sub
        (i64.mul (local.get $residue) (local.get $factor))
        (i64.mul
          (i64.trunc_sat_f64_s (f64.floor (f64.mul (f64.convert_i64_s (local.get $residue)) (local.get $ratio))))
          (local.get $prime)))
      (local.get $prime)
      (local.get $inverse)))

  ;; residues = elements of so many bytes modulo the prime; $ratio is 2^32 over it
  (func (export "reduce")
    (param $count i32) (param $bytes i32) (param $prime i64) (param $inverse f64) (param $ratio f64)
    (local $at i32) (local $from i32) (local $end i32) (local $digit i32) (local $residue i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (local.set $residue (i64.const 0))
      (local.set $digit (local.get $bytes))
      (loop $nextDigit
        (local.set $digit (i32.sub (local.get $digit) (i32.const 4)))
        (local.set $residue
          (call $reduced
            (i64.add
              (i64.sub
                (i64.shl (local.get $residue) (i64.const 32))
                (i64.mul
                  (i64.trunc_sat_f64_s (f64.floor (f64.mul (f64.convert_i64_s (local.get $residue)) (local.get $ratio))))
                  (local.get $prime)))
              (i64.load32_u (i32.add (local.get $from) (local.get $digit))))
            (local.get $prime)
            (local.get $inverse)))
        (br_if $nextDigit (i32.gt_s (local.get $digit) (i32.const 0))))
      (i64.store offset=131072 (local.get $at) (local.get $residue))
      (local.set $from (i32.add (local.get $from) (local.get $bytes)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; elements = residues times a factor modulo the prime; sums += these over the prime
  (func (export "scale")
    (param $count i32) (param $bytes i32) (param $factor i64) (param $ratio f64) (param $prime i64) (param $inverse f64)
    (local $at i32) (local $to i32) (local $end i32) (local $residue i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (local.set $residue
        (call $product
          (i64.load offset=131072 (local.get $at))
          (local.get $factor)
          (local.get $ratio)
          (local.get $prime)
          (local.get $inverse)))
      (i64.store (local.get $to) (local.get $residue))
      (f64.store offset=196608 (local.get $at)
        (f64.add
          (f64.load offset=196608 (local.get $at))
          (f64.mul (f64.convert_i64_s (local.get $residue)) (local.get $inverse))))
      (local.set $to (i32.add (local.get $to) (local.get $bytes)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; elements = sums, rounded down
  (func (export "wraps") (param $count i32) (param $bytes i32)
    (local $at i32) (local $to i32) (local $end i32)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (i64.store (local.get $to) (i64.trunc_sat_f64_s (f64.floor (f64.load offset=196608 (local.get $at)))))
      (local.set $to (i32.add (local.get $to) (local.get $bytes)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; polynomial += residues times a factor, and times $rest, rounded down or a little off, modulo the prime
  (func (export "accumulate")
    (param $count i32) (param $factor i64) (param $ratio f64) (param $rest f64) (param $prime i64) (param $inverse f64)
    (local $at i32) (local $end i32) (local $residue i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (local.set $residue (i64.load offset=131072 (local.get $at)))
      (i64.store offset=262144 (local.get $at)
        (call $reduced
          (i64.add
            (i64.load offset=262144 (local.get $at))
            (i64.add
              (i64.trunc_sat_f64_s (f64.mul (f64.convert_i64_s (local.get $residue)) (local.get $rest)))
              (call $product
                (local.get $residue)
                (local.get $factor)
                (local.get $ratio)
                (local.get $prime)
                (local.get $inverse))))
          (local.get $prime)
          (local.get $inverse)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))))

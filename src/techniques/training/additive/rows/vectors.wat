;; The dense arithmetic on one row's vectors (termMaps.ts, products.ts). All values are doubles, and the callers
;; choose the addresses. Every count is positive.
(module
  (memory (export "memory") 1)

  ;; Copies $bytes from $offsetAt to $outAt, adds a multiple of some vectors to parts of it, and returns its squared
  ;; norm. Entry e adds the double $partsAt[e] times the vector whose number is the i32 $placesAt[e]. Vector v has
  ;; three i32 at $vectorsAt + 16 v: the address of its values, the address that they are added to, and their size.
  ;; All sizes are multiples of 64 bytes.
  (func (export "combine")
    (param $entries i32) (param $placesAt i32) (param $partsAt i32) (param $vectorsAt i32) (param $offsetAt i32)
    (param $outAt i32) (param $bytes i32) (result f64)
    (local $vector i32) (local $from i32) (local $to i32) (local $end i32)
    (local $part v128) (local $x v128) (local $a v128) (local $b v128)
    (local.set $end (i32.add (local.tee $to (local.get $outAt)) (local.get $bytes)))
    (loop $copy
      (v128.store (local.get $to) (v128.load (local.get $offsetAt)))
      (v128.store offset=16 (local.get $to) (v128.load offset=16 (local.get $offsetAt)))
      (local.set $offsetAt (i32.add (local.get $offsetAt) (i32.const 32)))
      (br_if $copy (i32.lt_u (local.tee $to (i32.add (local.get $to) (i32.const 32))) (local.get $end))))

    (loop $entry
      (local.set $vector (i32.add (local.get $vectorsAt) (i32.shl (i32.load (local.get $placesAt)) (i32.const 4))))
      (local.set $part (v128.load64_splat (local.get $partsAt)))
      (local.set $from (i32.load (local.get $vector)))
      (local.set $to (i32.load offset=4 (local.get $vector)))
      (local.set $end (i32.add (local.get $to) (i32.load offset=8 (local.get $vector))))
      (loop $add
        (v128.store (local.get $to)
          (f64x2.add (v128.load (local.get $to)) (f64x2.mul (local.get $part) (v128.load (local.get $from)))))
        (v128.store offset=16 (local.get $to)
          (f64x2.add
            (v128.load offset=16 (local.get $to))
            (f64x2.mul (local.get $part) (v128.load offset=16 (local.get $from)))))
        (v128.store offset=32 (local.get $to)
          (f64x2.add
            (v128.load offset=32 (local.get $to))
            (f64x2.mul (local.get $part) (v128.load offset=32 (local.get $from)))))
        (v128.store offset=48 (local.get $to)
          (f64x2.add
            (v128.load offset=48 (local.get $to))
            (f64x2.mul (local.get $part) (v128.load offset=48 (local.get $from)))))
        (local.set $from (i32.add (local.get $from) (i32.const 64)))
        (br_if $add (i32.lt_u (local.tee $to (i32.add (local.get $to) (i32.const 64))) (local.get $end))))
      (local.set $placesAt (i32.add (local.get $placesAt) (i32.const 4)))
      (local.set $partsAt (i32.add (local.get $partsAt) (i32.const 8)))
      (br_if $entry (local.tee $entries (i32.sub (local.get $entries) (i32.const 1)))))

    (local.set $end (i32.add (local.tee $to (local.get $outAt)) (local.get $bytes)))
    (loop $square
      (local.set $a (f64x2.add (local.get $a) (f64x2.mul (local.tee $x (v128.load (local.get $to))) (local.get $x))))
      (local.set $b
        (f64x2.add (local.get $b) (f64x2.mul (local.tee $x (v128.load offset=16 (local.get $to))) (local.get $x))))
      (br_if $square (i32.lt_u (local.tee $to (i32.add (local.get $to) (i32.const 32))) (local.get $end))))
    (local.set $a (f64x2.add (local.get $a) (local.get $b)))
    (f64.add (f64x2.extract_lane 0 (local.get $a)) (f64x2.extract_lane 1 (local.get $a))))

  ;; Writes left[i] * right[k] to $outAt[i * rights + k], for sizes in bytes. It may read one value past `right`, and
  ;; write one past the products.
  (func (export "multiply")
    (param $leftAt i32) (param $leftBytes i32) (param $rightAt i32) (param $rightBytes i32) (param $outAt i32)
    (local $end i32) (local $k i32) (local $x v128)
    (local.set $end (i32.add (local.get $leftAt) (local.get $leftBytes)))
    (if (i32.le_u (local.get $rightBytes) (i32.const 16))
      (then
        (local.set $x (v128.load (local.get $rightAt)))
        (loop $left
          (v128.store (local.get $outAt) (f64x2.mul (v128.load64_splat (local.get $leftAt)) (local.get $x)))
          (local.set $outAt (i32.add (local.get $outAt) (local.get $rightBytes)))
          (br_if $left (i32.lt_u (local.tee $leftAt (i32.add (local.get $leftAt) (i32.const 8))) (local.get $end))))
        (return)))
    (loop $left
      (local.set $x (v128.load64_splat (local.get $leftAt)))
      (local.set $k (i32.const 0))
      (loop $right
        (v128.store (i32.add (local.get $outAt) (local.get $k))
          (f64x2.mul (local.get $x) (v128.load (i32.add (local.get $rightAt) (local.get $k)))))
        (br_if $right (i32.lt_u (local.tee $k (i32.add (local.get $k) (i32.const 16))) (local.get $rightBytes))))
      (local.set $outAt (i32.add (local.get $outAt) (local.get $rightBytes)))
      (br_if $left (i32.lt_u (local.tee $leftAt (i32.add (local.get $leftAt) (i32.const 8))) (local.get $end)))))

  ;; Writes the upper triangle of u uT row by row, with sqrt(2) off the diagonal. It may read four values past u, and
  ;; write four past the triangle.
  (func (export "square") (param $at i32) (param $bytes i32) (param $outAt i32)
    (local $end i32) (local $from i32) (local $to i32) (local $value f64) (local $factor v128)
    (local.set $end (i32.add (local.get $at) (local.get $bytes)))
    (loop $row
      (local.set $value (f64.load (local.get $at)))
      (f64.store (local.get $outAt) (f64.mul (local.get $value) (local.get $value)))
      (local.set $factor (f64x2.splat (f64.mul (f64.const 0x1.6a09e667f3bcdp+0) (local.get $value))))
      (local.set $from (i32.add (local.get $at) (i32.const 8)))
      (local.set $to (local.get $outAt))
      (loop $next
        (v128.store offset=8 (local.get $to) (f64x2.mul (local.get $factor) (v128.load (local.get $from))))
        (v128.store offset=24 (local.get $to) (f64x2.mul (local.get $factor) (v128.load offset=16 (local.get $from))))
        (local.set $to (i32.add (local.get $to) (i32.const 32)))
        (br_if $next (i32.lt_u (local.tee $from (i32.add (local.get $from) (i32.const 32))) (local.get $end))))
      (local.set $outAt (i32.add (local.get $outAt) (i32.sub (local.get $end) (local.get $at))))
      (br_if $row (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 8))) (local.get $end))))))

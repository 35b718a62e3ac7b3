;; The arithmetic on one row's vectors (termMaps.ts, products.ts). Values are doubles unless stated, and the callers
;; choose the addresses. Every count is positive.
(module
  (memory (export "memory") 1)

  ;; Finds a row's entries, and combines them for each table. An entry has 16 bytes: the i32 number of a vector at 0,
  ;; and its multiple at 8. The plan at $at holds these i32 addresses:
  ;;    0  the curves, and at 4 their end
  ;;    8  the categories; at 12 their end, where the plain inputs begin; and at 16 the end of those
  ;;   20  room for the entries
  ;;   24  the tables, and at 28 their end. Each has the last four arguments of $combine.
  ;;   32  room for the squared norm of each table's result
  (func (export "map") (param $at i32)
    (local $end i32) (local $table i32) (local $squaresAt i32)
    (local.set $end (call $locate (local.get $at)))
    (local.set $table (i32.load offset=24 (local.get $at)))
    (local.set $squaresAt (i32.load offset=32 (local.get $at)))
    (loop $next
      (f64.store (local.get $squaresAt)
        (call $combine
          (i32.load offset=20 (local.get $at)) (local.get $end)
          (i32.load (local.get $table)) (i32.load offset=4 (local.get $table))
          (i32.load offset=8 (local.get $table)) (i32.load offset=12 (local.get $table))))
      (local.set $squaresAt (i32.add (local.get $squaresAt) (i32.const 8)))
      (br_if $next
        (i32.lt_u (local.tee $table (i32.add (local.get $table) (i32.const 16))) (i32.load offset=28 (local.get $at))))))

  ;; Writes the entries, and returns their end. No branch depends on the row, whose inputs are float32.
  ;; - A curve has 176 bytes: the addresses of its input and its flag; at 16 its seven inner bends as float32, and NaN;
  ;;   at 48 its first eight bends; and at 112, for each of those, 1 over the distance to the next. Curve c has the
  ;;   vectors from 11 c on: nine for its bends, one for a missing value, and one for the flag.
  ;; - A category has three i32: the address of its first input, its number of levels, and its first vector.
  ;; - A plain input has two: its address and its vector.
  (func $locate (param $plan i32) (result i32)
    (local $at i32) (local $end i32) (local $entry i32) (local $first i32) (local $level i32) (local $i i32)
    (local $input i32) (local $isMissing i32) (local $value f32) (local $flag f32) (local $values v128) (local $part v128)
    (local.set $entry (i32.load offset=20 (local.get $plan)))
    (local.set $at (i32.load (local.get $plan)))
    (local.set $end (i32.load offset=4 (local.get $plan)))
    (block $done
      (loop $curve
        (br_if $done (i32.ge_u (local.get $at) (local.get $end)))
        (local.set $values (f32x4.splat (local.tee $value (f32.load (i32.load (local.get $at))))))
        (local.set $flag (f32.load (i32.load offset=4 (local.get $at))))
        (local.set $isMissing (f32.ne (local.get $flag) (f32.const 0)))
        (local.set $level
          (i32.add
            (i32.popcnt (i32x4.bitmask (f32x4.ge (local.get $values) (v128.load offset=16 (local.get $at)))))
            (i32.popcnt (i32x4.bitmask (f32x4.ge (local.get $values) (v128.load offset=32 (local.get $at)))))))
        (local.set $i (i32.add (local.get $at) (i32.shl (local.get $level) (i32.const 3))))
        (local.set $part
          (f64x2.splat
            (f64.mul
              (f64.sub (f64.promote_f32 (local.get $value)) (f64.load offset=48 (local.get $i)))
              (f64.load offset=112 (local.get $i)))))
        (local.set $part (f64x2.pmin (f64x2.pmax (local.get $part) (v128.const f64x2 0 0)) (v128.const f64x2 1 1)))
        ;; The two multiples: 1 - part and part, or 1 and the flag.
        (local.set $part
          (v128.bitselect
            (f64x2.replace_lane 1 (v128.const f64x2 1 0) (f64.promote_f32 (local.get $flag)))
            (f64x2.add (v128.const f64x2 1 0) (f64x2.mul (v128.const f64x2 -1 1) (local.get $part)))
            (i32x4.splat (i32.sub (i32.const 0) (local.get $isMissing)))))
        (local.set $level
          (i32.add (local.get $first) (select (i32.const 9) (local.get $level) (local.get $isMissing))))
        (i32.store (local.get $entry) (local.get $level))
        (v128.store64_lane offset=8 0 (local.get $entry) (local.get $part))
        (i32.store offset=16 (local.get $entry) (i32.add (local.get $level) (i32.const 1)))
        (v128.store64_lane offset=24 1 (local.get $entry) (local.get $part))
        (local.set $entry (i32.add (local.get $entry) (i32.const 32)))
        (local.set $first (i32.add (local.get $first) (i32.const 11)))
        (local.set $at (i32.add (local.get $at) (i32.const 176)))
        (br $curve)))

    (local.set $at (i32.load offset=8 (local.get $plan)))
    (local.set $end (i32.load offset=12 (local.get $plan)))
    (block $done
      (loop $category
        (br_if $done (i32.ge_u (local.get $at) (local.get $end)))
        ;; A blank record has no category, and gets the first.
        (local.set $level (local.tee $i (i32.const 0)))
        (local.set $input (i32.load (local.get $at)))
        (loop $next
          (local.set $level
            (select (local.get $i) (local.get $level) (i32.shl (i32.load (local.get $input)) (i32.const 1))))
          (local.set $input (i32.add (local.get $input) (i32.const 4)))
          (br_if $next
            (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1))) (i32.load offset=4 (local.get $at)))))
        (i32.store (local.get $entry) (i32.add (i32.load offset=8 (local.get $at)) (local.get $level)))
        (f64.store offset=8 (local.get $entry) (f64.const 1))
        (local.set $entry (i32.add (local.get $entry) (i32.const 16)))
        (local.set $at (i32.add (local.get $at) (i32.const 12)))
        (br $category)))

    (local.set $end (i32.load offset=16 (local.get $plan)))
    (block $done
      (loop $plain
        (br_if $done (i32.ge_u (local.get $at) (local.get $end)))
        (i32.store (local.get $entry) (i32.load offset=4 (local.get $at)))
        (f64.store offset=8 (local.get $entry) (f64.promote_f32 (f32.load (i32.load (local.get $at)))))
        (local.set $entry (i32.add (local.get $entry) (i32.const 16)))
        (local.set $at (i32.add (local.get $at) (i32.const 8)))
        (br $plain)))
    (local.get $entry))

  ;; Copies $bytes from $offsetAt to $outAt, adds each entry's multiple of its vector to a part of that, and returns the
  ;; squared norm. Vector v has three i32 at $vectorsAt + 16 v: the address of its values, the address that they are
  ;; added to, and their size. All sizes are multiples of 64 bytes.
  (func $combine
    (param $entry i32) (param $entriesEnd i32) (param $vectorsAt i32) (param $offsetAt i32) (param $outAt i32)
    (param $bytes i32) (result f64)
    (local $vector i32) (local $from i32) (local $to i32) (local $end i32)
    (local $part v128) (local $x v128) (local $a v128) (local $b v128)
    (local.set $end (i32.add (local.tee $to (local.get $outAt)) (local.get $bytes)))
    (loop $copy
      (v128.store (local.get $to) (v128.load (local.get $offsetAt)))
      (v128.store offset=16 (local.get $to) (v128.load offset=16 (local.get $offsetAt)))
      (local.set $offsetAt (i32.add (local.get $offsetAt) (i32.const 32)))
      (br_if $copy (i32.lt_u (local.tee $to (i32.add (local.get $to) (i32.const 32))) (local.get $end))))

    (loop $entry
      (local.set $vector (i32.add (local.get $vectorsAt) (i32.shl (i32.load (local.get $entry)) (i32.const 4))))
      (local.set $part (v128.load64_splat offset=8 (local.get $entry)))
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
      (br_if $entry (i32.lt_u (local.tee $entry (i32.add (local.get $entry) (i32.const 16))) (local.get $entriesEnd))))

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

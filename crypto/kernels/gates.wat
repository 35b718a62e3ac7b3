;; Half-gates garbling and evaluation on 16-byte labels, one row of lanes at a time. garbling.ts runs AES
;; between the calls. Offsets are in bytes, and counts must be at least 1.
;;
;; `npm run wasm` assembles this file into gatesBytes.ts.
;;
;; Memory, in bytes:
;;            0  difference of the two labels of a lane       16
;;        65536  bits, a byte each                         65536
;;       131072  blocks that are to be encrypted           65536
;;       196608  blocks that were encrypted once           65536
;;       262144  blocks that were encrypted twice          65536
;;       327680  a piece of the garbled circuit          2097152
;;      2424832  labels
(module
  (memory (export "memory") 37)
  (global (export "differenceAt") i32 (i32.const 0))
  (global (export "bitsAt") i32 (i32.const 65536))
  (global (export "blocksAt") i32 (i32.const 131072))
  (global (export "onceAt") i32 (i32.const 196608))
  (global (export "twiceAt") i32 (i32.const 262144))
  (global (export "tableAt") i32 (i32.const 327680))
  (global (export "labelsAt") i32 (i32.const 2424832))

  ;; All ones where the label's last bit is 1, zeros elsewhere.
  (func $colour (param $label i32) (result v128)
    (i32x4.splat (i32.sub (i32.const 0) (i32.and (i32.load (local.get $label)) (i32.const 1)))))

  (func (export "xor") (param $a i32) (param $b i32) (param $to i32) (param $count i32)
    (local $end i32)
    (local.set $end (i32.add (local.get $to) (i32.shl (local.get $count) (i32.const 4))))
    (loop $next
      (v128.store (local.get $to) (v128.xor (v128.load (local.get $a)) (v128.load (local.get $b))))
      (local.set $a (i32.add (local.get $a) (i32.const 16)))
      (local.set $b (i32.add (local.get $b) (i32.const 16)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (br_if $next (i32.ne (local.get $to) (local.get $end)))))

  ;; The other label of each lane.
  (func (export "not") (param $a i32) (param $to i32) (param $count i32)
    (local $end i32) (local $difference v128)
    (local.set $difference (v128.load (i32.const 0)))
    (local.set $end (i32.add (local.get $to) (i32.shl (local.get $count) (i32.const 4))))
    (loop $next
      (v128.store (local.get $to) (v128.xor (v128.load (local.get $a)) (local.get $difference)))
      (local.set $a (i32.add (local.get $a) (i32.const 16)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (br_if $next (i32.ne (local.get $to) (local.get $end)))))

  ;; The other label of each lane whose bit is 1, the same one elsewhere.
  (func (export "choose") (param $a i32) (param $to i32) (param $count i32)
    (local $end i32) (local $difference v128) (local $bit i32)
    (local.set $difference (v128.load (i32.const 0)))
    (local.set $end (i32.add (local.get $to) (i32.shl (local.get $count) (i32.const 4))))
    (loop $next
      (v128.store (local.get $to)
        (v128.xor (v128.load (local.get $a))
          (v128.and (local.get $difference)
            (i32x4.splat (i32.sub (i32.const 0) (i32.load8_u offset=65536 (local.get $bit)))))))
      (local.set $bit (i32.add (local.get $bit) (i32.const 1)))
      (local.set $a (i32.add (local.get $a) (i32.const 16)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (br_if $next (i32.ne (local.get $to) (local.get $end)))))

  ;; Of each lane the label whose last bit is 0.
  (func (export "clearColours") (param $a i32) (param $to i32) (param $count i32)
    (local $end i32) (local $difference v128)
    (local.set $difference (v128.load (i32.const 0)))
    (local.set $end (i32.add (local.get $to) (i32.shl (local.get $count) (i32.const 4))))
    (loop $next
      (v128.store (local.get $to)
        (v128.xor (v128.load (local.get $a)) (v128.and (local.get $difference) (call $colour (local.get $a)))))
      (local.set $a (i32.add (local.get $a) (i32.const 16)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (br_if $next (i32.ne (local.get $to) (local.get $end)))))

  ;; Blocks that garbling hashes, four a gate: of both operands the label for 0, then that for 1.
  ;; $block: the first gate's place among the blocks.
  (func (export "layOutPairs") (param $a i32) (param $b i32) (param $block i32) (param $count i32)
    (local $end i32) (local $difference v128) (local $label v128)
    (local.set $difference (v128.load (i32.const 0)))
    (local.set $end (i32.add (local.get $a) (i32.shl (local.get $count) (i32.const 4))))
    (loop $next
      (v128.store offset=131072 (local.get $block) (local.tee $label (v128.load (local.get $a))))
      (v128.store offset=131088 (local.get $block) (v128.xor (local.get $label) (local.get $difference)))
      (v128.store offset=131104 (local.get $block) (local.tee $label (v128.load (local.get $b))))
      (v128.store offset=131120 (local.get $block) (v128.xor (local.get $label) (local.get $difference)))
      (local.set $block (i32.add (local.get $block) (i32.const 64)))
      (local.set $b (i32.add (local.get $b) (i32.const 16)))
      (local.set $a (i32.add (local.get $a) (i32.const 16)))
      (br_if $next (i32.ne (local.get $a) (local.get $end)))))

  ;; Blocks that evaluating hashes, two a gate: the label of each operand.
  (func (export "layOut") (param $a i32) (param $b i32) (param $block i32) (param $count i32)
    (local $end i32)
    (local.set $end (i32.add (local.get $a) (i32.shl (local.get $count) (i32.const 4))))
    (loop $next
      (v128.store offset=131072 (local.get $block) (v128.load (local.get $a)))
      (v128.store offset=131088 (local.get $block) (v128.load (local.get $b)))
      (local.set $block (i32.add (local.get $block) (i32.const 32)))
      (local.set $b (i32.add (local.get $b) (i32.const 16)))
      (local.set $a (i32.add (local.get $a) (i32.const 16)))
      (br_if $next (i32.ne (local.get $a) (local.get $end)))))

  ;; Blocks for the second encryption: the first one's, with the gate's number in the first word, and in the second
  ;; word 0 for the left operand, 1 for the right one. $gate: number of the first gate.
  (func (export "tweakPairs") (param $gate i32) (param $count i32)
    (local $at i32) (local $end i32) (local $left v128) (local $right v128)
    (local.set $end (i32.shl (local.get $count) (i32.const 6)))
    (loop $next
      (local.set $left (i32x4.replace_lane 0 (v128.const i32x4 0 0 0 0) (local.get $gate)))
      (local.set $right (i32x4.replace_lane 1 (local.get $left) (i32.const 1)))
      (v128.store offset=131072 (local.get $at) (v128.xor (v128.load offset=196608 (local.get $at)) (local.get $left)))
      (v128.store offset=131088 (local.get $at) (v128.xor (v128.load offset=196624 (local.get $at)) (local.get $left)))
      (v128.store offset=131104 (local.get $at) (v128.xor (v128.load offset=196640 (local.get $at)) (local.get $right)))
      (v128.store offset=131120 (local.get $at) (v128.xor (v128.load offset=196656 (local.get $at)) (local.get $right)))
      (local.set $gate (i32.add (local.get $gate) (i32.const 1)))
      (br_if $next (i32.ne (local.tee $at (i32.add (local.get $at) (i32.const 64))) (local.get $end)))))

  (func (export "tweak") (param $gate i32) (param $count i32)
    (local $at i32) (local $end i32) (local $left v128)
    (local.set $end (i32.shl (local.get $count) (i32.const 5)))
    (loop $next
      (local.set $left (i32x4.replace_lane 0 (v128.const i32x4 0 0 0 0) (local.get $gate)))
      (v128.store offset=131072 (local.get $at) (v128.xor (v128.load offset=196608 (local.get $at)) (local.get $left)))
      (v128.store offset=131088 (local.get $at)
        (v128.xor (v128.load offset=196624 (local.get $at)) (i32x4.replace_lane 1 (local.get $left) (i32.const 1))))
      (local.set $gate (i32.add (local.get $gate) (i32.const 1)))
      (br_if $next (i32.ne (local.tee $at (i32.add (local.get $at) (i32.const 32))) (local.get $end)))))

  ;; Half gates (eprint 2014/756, figure 2): the two blocks of each gate, and the label for 0 of what it gives.
  ;; $row: the first gate's place in the piece.
  (func (export "garble")
    (param $a i32) (param $b i32) (param $to i32) (param $block i32) (param $row i32) (param $count i32)
    (local $end i32) (local $difference v128) (local $rightColour v128)
    (local $left v128) (local $right v128) (local $garbler v128) (local $evaluator v128)
    (local.set $difference (v128.load (i32.const 0)))
    (local.set $end (i32.add (local.get $a) (i32.shl (local.get $count) (i32.const 4))))
    (loop $next
      (local.set $rightColour (call $colour (local.get $b)))
      (local.set $left (v128.xor
        (v128.load offset=196608 (local.get $block)) (v128.load offset=262144 (local.get $block))))
      (local.set $right (v128.xor
        (v128.load offset=196640 (local.get $block)) (v128.load offset=262176 (local.get $block))))
      (local.set $garbler (v128.xor
        (v128.xor (local.get $left) (v128.and (local.get $difference) (local.get $rightColour)))
        (v128.xor (v128.load offset=196624 (local.get $block)) (v128.load offset=262160 (local.get $block)))))
      (local.set $evaluator (v128.xor (local.get $right)
        (v128.xor (v128.load offset=196656 (local.get $block)) (v128.load offset=262192 (local.get $block)))))
      (v128.store offset=327680 (local.get $row) (local.get $garbler))
      (v128.store offset=327696 (local.get $row) (v128.xor (local.get $evaluator) (v128.load (local.get $a))))
      (v128.store (local.get $to) (v128.xor
        (v128.xor (local.get $left) (v128.and (local.get $garbler) (call $colour (local.get $a))))
        (v128.xor (local.get $right) (v128.and (local.get $evaluator) (local.get $rightColour)))))
      (local.set $block (i32.add (local.get $block) (i32.const 64)))
      (local.set $row (i32.add (local.get $row) (i32.const 32)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (local.set $b (i32.add (local.get $b) (i32.const 16)))
      (local.set $a (i32.add (local.get $a) (i32.const 16)))
      (br_if $next (i32.ne (local.get $a) (local.get $end)))))

  ;; The label of what each gate gives, from one label of each operand.
  (func (export "evaluate")
    (param $a i32) (param $b i32) (param $to i32) (param $block i32) (param $row i32) (param $count i32)
    (local $end i32)
    (local.set $end (i32.add (local.get $a) (i32.shl (local.get $count) (i32.const 4))))
    (loop $next
      (v128.store (local.get $to) (v128.xor
        (v128.xor
          (v128.xor (v128.load offset=196608 (local.get $block)) (v128.load offset=262144 (local.get $block)))
          (v128.xor (v128.load offset=196624 (local.get $block)) (v128.load offset=262160 (local.get $block))))
        (v128.xor
          (v128.and (v128.load offset=327680 (local.get $row)) (call $colour (local.get $a)))
          (v128.and
            (v128.xor (v128.load offset=327696 (local.get $row)) (v128.load (local.get $a)))
            (call $colour (local.get $b))))))
      (local.set $block (i32.add (local.get $block) (i32.const 32)))
      (local.set $row (i32.add (local.get $row) (i32.const 32)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (local.set $b (i32.add (local.get $b) (i32.const 16)))
      (local.set $a (i32.add (local.get $a) (i32.const 16)))
      (br_if $next (i32.ne (local.get $a) (local.get $end)))))

  ;; Adds labels to 64 sums, each into those that its 64 bits say. The sums are in parts: for each of eight groups of them
  ;; and each value of its byte, the sum of all labels that have it. Of each lane that label counts whose last bit is 0,
  ;; as far as the difference is known here.
  ;; The lanes' 64 bits stand where bits do, the parts where blocks that were encrypted once do.
  (func (export "addToSums") (param $a i32) (param $count i32)
    (local $end i32) (local $difference v128) (local $label v128) (local $at i32) (local $part i32) (local $group i32)
    (local.set $difference (v128.load (i32.const 0)))
    (local.set $end (i32.add (local.get $a) (i32.shl (local.get $count) (i32.const 4))))
    (loop $next
      (local.set $label
        (v128.xor (v128.load (local.get $a)) (v128.and (local.get $difference) (call $colour (local.get $a)))))
      (local.set $group (i32.const 0))
      (loop $nextGroup
        (local.set $part
          (i32.add (local.get $group) (i32.shl (i32.load8_u offset=65536 (local.get $at)) (i32.const 4))))
        (v128.store offset=196608 (local.get $part)
          (v128.xor (v128.load offset=196608 (local.get $part)) (local.get $label)))
        (local.set $at (i32.add (local.get $at) (i32.const 1)))
        (br_if $nextGroup
          (i32.ne (local.tee $group (i32.add (local.get $group) (i32.const 4096))) (i32.const 32768))))
      (local.set $a (i32.add (local.get $a) (i32.const 16)))
      (br_if $next (i32.ne (local.get $a) (local.get $end)))))
)

import { expect, test } from "vitest";
import loadWabt from "wabt";
import { untestedInstance } from "../../crypto/kernels/wasmModule.ts";
import { inlined } from "../../scripts/wasmInlining.ts";

const TEXT = `(module
  ;; A comment (with a bracket
  (func $both (param $a i32) (param $b i32) (result i32 i32)
    (local $sum i32)
    (local.set $sum (i32.add (local.get $a) (local.get $b)))
    (local.get $sum)
    (call $less (local.get $a) (local.get $b)))
  (func $less (param $a i32) (param $b i32) (result i32) (i32.sub (local.get $a) (local.get $b)))
  (func $outer (@inlines) (param $a i32) (result i32)
    (call $less (call $both (call $less (call $both (local.get $a) (i32.const 3))) (local.get $a))))
  (export "outer" (func $outer)))`;

test("a function computes the same with its calls inlined, also those within each other", async () => {
	const wabt = await loadWabt();
	const flat = inlined(TEXT);
	expect(flat.slice(flat.indexOf("(func $outer"))).not.toContain("call");
	for (const text of [flat, TEXT.replace("(@inlines)", "")]) {
		const bytes = Buffer.from(wabt.parseWat("test.wat", text).toBinary({}).buffer).toString("base64");
		expect(untestedInstance<{ outer(a: number): number }>(bytes).outer(10)).toBe(20);
	}
});

test("a function that returns early, or is unknown, is refused", () => {
	expect(() => inlined(TEXT.replace("(i32.sub", "(return (i32.const 0)) (i32.sub"))).toThrow(
		"$less cannot be inlined",
	);
	expect(() => inlined(TEXT.replace("(func $both", "(func $other"))).toThrow("$both cannot be inlined");
});

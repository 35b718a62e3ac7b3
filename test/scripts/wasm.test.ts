import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import {
	selfTestAnswer,
	untestedInstance,
	type WasmExports,
	type WasmKernel,
} from "../../crypto/kernels/wasmModule.ts";
import { assembledModule, bytesFileOf, WASM_TEXTS } from "../../scripts/wasm.ts";

it.each(Object.keys(WASM_TEXTS))(
	"the committed bytes of %s are its text's",
	{ tags: "slow" },
	async (path) => {
		expect(readFileSync(bytesFileOf(path), "utf8")).toBe(await assembledModule(path));
	},
);

it("every text is assembled", () => {
	const texts = globSync("{crypto,src,protocols,node}/**/*.wat", { cwd: join(import.meta.dirname, "../..") });
	expect(texts.sort()).toEqual(
		Object.keys(WASM_TEXTS)
			.map((path) => `${path}.wat`)
			.sort(),
	);
});

it.each(Object.keys(WASM_TEXTS))(
	"the self-test of %s fails if any one function does nothing",
	async (path) => {
		const { bytes, selfTest, answer } = Object.values<WasmKernel>(await import(bytesFileOf(path))).at(-1)!;
		const answerWith = (replaced: object) =>
			selfTestAnswer({ ...untestedInstance<WasmExports>(bytes), ...replaced }, selfTest);
		const functions = Object.entries(untestedInstance<WasmExports>(bytes)).filter(
			([, value]) => typeof value === "function",
		);
		expect(answerWith({})).toBe(answer);
		expect(functions.length).toBeGreaterThan(0);
		expect(
			functions.map(([name]) => name).filter((name) => answerWith({ [name]: () => undefined }) === answer),
		).toEqual([]);
	},
);

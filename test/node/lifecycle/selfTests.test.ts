/** A wrong answer of a primitive or a kernel stops whatever would have used it. */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { MASK_ADDITION_KERNEL } from "#crypto/kernels/maskAdditionBytes.ts";
import { P61_KERNEL } from "#crypto/kernels/p61Bytes.ts";
import { type WasmKernel, wasmInstance } from "#crypto/kernels/wasmModule.ts";
import { curveBuilds } from "#crypto/primitives/curve/curve25519.ts";
import { startDaemon } from "#node/daemon/daemon.ts";
import { failingSelfTests } from "#node/lifecycle/selfTests.ts";
import { bytesFileOf, WASM_TEXTS } from "#scripts/wasm.ts";

const library = vi.hoisted(() => ({ acceptsAll: false }));
vi.mock("node:crypto", async (original) => {
	const real = await original<typeof import("node:crypto")>();
	const verify = (...given: [null, Uint8Array, import("node:crypto").KeyObject, Uint8Array]) =>
		library.acceptsAll || real.verify(...given);
	return { ...real, verify };
});

afterEach(() => {
	vi.restoreAllMocks();
	library.acceptsAll = false;
});

const failure = (...failed: string[]) =>
	expect.objectContaining({ code: "crypto.self_test_failed", facts: expect.objectContaining({ failed }) });

/** The mask kernel on a machine that adds lanes of 32 bits where it should add lanes of 16. */
function miscompiled(): string {
	const bytes = Buffer.from(MASK_ADDITION_KERNEL.bytes, "base64");
	const [i16x8Add, i32x4Add] = [Buffer.of(0xfd, 0x8e, 0x01), Buffer.of(0xfd, 0xae, 0x01)];
	i32x4Add.copy(bytes, bytes.indexOf(i16x8Add));
	return bytes.toString("base64");
}

test("all self-tests pass on this machine", () => {
	expect(failingSelfTests()).toEqual([]);
});

test("a node tests every kernel, and each build of the curve that its processor can run", async () => {
	const modules = await Promise.all(Object.keys(WASM_TEXTS).map((path) => import(bytesFileOf(path))));
	const kernels = modules
		.flatMap((module) => Object.values<WasmKernel>(module))
		.filter((kernel) => kernel.name !== "curve25519" || curveBuilds().includes(kernel));
	for (const kernel of kernels) vi.spyOn(kernel, "answer", "get").mockReturnValue("");
	expect(failingSelfTests()).toEqual(expect.arrayContaining(kernels.map(({ name }) => name)));
});

test("a thread gets no instance of a kernel that computes wrongly or traps, however often it asks", () => {
	const wrong = { ...MASK_ADDITION_KERNEL, bytes: miscompiled() };
	expect(() => wasmInstance(wrong)).toThrow(failure("maskAddition"));
	expect(() => wasmInstance(wrong)).toThrow(failure("maskAddition"));
	expect(() => wasmInstance({ ...P61_KERNEL, selfTest: "add 100000000 8" })).toThrow(failure("p61"));
});

test("a kernel that does not compile is reported with what the processor needs", () => {
	// V8 refuses vector instructions on a processor without SSE4.1 as it refuses these bytes.
	vi.spyOn(MASK_ADDITION_KERNEL, "bytes", "get").mockReturnValue("AAAA");
	expect(failingSelfTests).toThrow(expect.objectContaining({ code: "crypto.unsupported_processor" }));
	expect(failingSelfTests).toThrow("SSE4.1");
});

test("a library that judges signatures by another rule fails", () => {
	library.acceptsAll = true;
	expect(failingSelfTests()).toEqual(["Ed25519 verification"]);
});

test("a node with a wrong kernel does not start, and touches no file", async () => {
	const root = mkdtempSync(join(tmpdir(), "althing-self-test-"));
	try {
		const bytes = miscompiled();
		vi.spyOn(MASK_ADDITION_KERNEL, "bytes", "get").mockReturnValue(bytes);
		const starting = startDaemon({ dataDirectory: join(root, "node"), passphrase: "unused" });
		await expect(starting).rejects.toEqual(failure("maskAddition"));
		await expect(starting).rejects.toThrow("The self-test of maskAddition gave a wrong answer");
		expect(existsSync(join(root, "node"))).toBe(false);
	} finally {
		rmSync(root, { recursive: true });
	}
});

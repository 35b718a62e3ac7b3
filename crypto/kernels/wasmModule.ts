/**
 * Instantiates the WebAssembly kernels, which scripts/wasm.ts assembles into committed bytes. A kernel must
 * pass its self-test on each thread before use, because a node's processor and V8 may differ from those that
 * the release was tested on.
 */
import { createHash } from "node:crypto";
import { AlthingError } from "../error.ts";

/** The subset of the WebAssembly API used here, which @types/node does not declare. */
declare const WebAssembly: {
	readonly Module: new (bytes: Uint8Array) => object;
	readonly Instance: new (module: object) => { readonly exports: unknown };
};

/** An exported constant. */
export interface WasmGlobal {
	readonly value: number;
}

/** A module that imports nothing, and its known-answer test. Written by `npm run wasm`. */
export interface WasmKernel {
	readonly name: string;
	/** In base64. */
	readonly bytes: string;
	/** Steps for {@link selfTestAnswer}. */
	readonly selfTest: string;
	readonly answer: string;
}

/** The kernel exports that a self-test relies on. */
export interface WasmExports {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly [name: string]: unknown;
}

const modules = new Map<string, object>();
const passed = new WeakSet<WasmKernel>();

/**
 * Instantiates a kernel. On first use in a thread, it runs the kernel's self-test.
 * @throws AlthingError `crypto.self_test_failed`, `crypto.unsupported_processor`
 */
export function wasmInstance<Exports>(kernel: WasmKernel): Exports {
	if (!passed.has(kernel) && !passesSelfTest(kernel)) throw selfTestFailed([kernel.name]);
	return untestedInstance(kernel.bytes);
}

/**
 * Instantiates a base64 module without its self-test. Use it only for probes and tests, never for results.
 * @throws AlthingError `crypto.unsupported_processor`
 */
export function untestedInstance<Exports>(base64: string): Exports {
	const module = modules.getOrInsertComputed(base64, () => compiled(base64));
	return new WebAssembly.Instance(module).exports as Exports;
}

function compiled(base64: string): object {
	try {
		return new WebAssembly.Module(Buffer.from(base64, "base64"));
	} catch (cause) {
		if (!(cause instanceof Error && cause.name === "CompileError")) throw cause;
		throw new AlthingError(
			"crypto.unsupported_processor",
			"Node.js cannot compile Althing's WebAssembly on this machine. An x86-64 processor needs SSE4.1: in a virtual machine, choose the processor type x86-64-v2 or the host's. If the processor has it, reinstall Althing.",
			{ node: process.version, architecture: process.arch },
			{ cause },
		);
	}
}

/**
 * Runs a kernel's self-test on a separate instance. Instances share their compiled code, so a later run also
 * tests any code that V8 has optimized since.
 */
export function passesSelfTest(kernel: WasmKernel): boolean {
	passed.delete(kernel);
	try {
		if (selfTestAnswer(untestedInstance(kernel.bytes), kernel.selfTest) === kernel.answer) passed.add(kernel);
	} catch (error) {
		// A trap counts as a wrong answer. Running out of memory does not, and must not be reported as one.
		if (!(error instanceof Error && error.name === "RuntimeError")) throw error;
	}
	return passed.has(kernel);
}

/**
 * Runs a self-test, and returns the hexadecimal SHA-256 of everything that its steps read and return.
 * @param steps separated by semicolons. Each is `write AT BASE64`, `read AT SIZE_BYTES`, or an exported
 *   function's name and arguments. 64-bit arguments end in `n`.
 */
export function selfTestAnswer(exports: WasmExports, steps: string): string {
	const memory = Buffer.from(exports.memory.buffer);
	const answer = createHash("sha256");
	for (const step of steps.split(";")) {
		const [verb = "", ...operands] = step.split(" ");
		const [at, what] = [Number(operands[0]), operands[1] ?? ""];
		if (verb === "write") memory.write(what, at, "base64");
		else if (verb === "read") answer.update(memory.subarray(at, at + Number(what)));
		else {
			const values = operands.map((text) => (text.endsWith("n") ? BigInt(text.slice(0, -1)) : Number(text)));
			answer.update(`${(exports[verb] as (...values: unknown[]) => unknown)(...values)};`);
		}
	}
	return answer.digest("hex");
}

/** The error for primitives or kernels that gave a wrong answer. */
export function selfTestFailed(failed: readonly string[]): AlthingError {
	return new AlthingError(
		"crypto.self_test_failed",
		`The self-test of ${failed.join(", ")} gave a wrong answer, so this machine's results cannot be trusted. Reinstall Althing with the Node.js that it ships. If the test fails again, use another machine and report the processor and the Node.js version.`,
		{ failed, node: process.version, architecture: process.arch },
	);
}

/** The client of resnet.py. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { sizeOf } from "#src/learning/shapes.ts";

export interface LocalTraining {
	/** The site's range of the training images. */
	readonly first: number;
	readonly records: number;
	readonly steps: number;
	readonly round: number;
}

export type Resnet = Awaited<ReturnType<typeof startResnet>>;

/** @throws AlthingError `bench.program_ended` */
export async function startResnet(python: string) {
	const child = spawn(python, [join(import.meta.dirname, "resnet.py")], {
		stdio: ["pipe", "pipe", "inherit"],
	});
	// The end of the output reports both failures.
	child.on("error", () => {});
	child.stdin.on("error", () => {});
	const chunks: AsyncIterator<Buffer> = child.stdout[Symbol.asyncIterator]();
	let unread: Buffer = Buffer.alloc(0);

	async function readChunk(): Promise<Buffer> {
		const { done, value } = await chunks.next();
		if (done)
			throw new AlthingError("bench.program_ended", `${python} has ended. It needs PyTorch and NumPy.`);
		return value;
	}

	async function readLine<Facts>(): Promise<Facts> {
		while (!unread.includes("\n")) unread = Buffer.concat([unread, await readChunk()]);
		const line = unread.subarray(0, unread.indexOf("\n"));
		unread = unread.subarray(line.length + 1);
		return JSON.parse(line.toString());
	}

	async function readValues(count: number): Promise<Float32Array> {
		const bytes = new Uint8Array(4 * count);
		for (let at = 0; at < bytes.length;) {
			if (unread.length === 0) unread = await readChunk();
			const copied = unread.copy(bytes, at);
			unread = unread.subarray(copied);
			at += copied;
		}
		return new Float32Array(bytes.buffer);
	}

	function ask(request: object, { buffer, byteOffset, byteLength }: Float32Array): void {
		child.stdin.write(`${JSON.stringify(request)}\n`);
		child.stdin.write(new Uint8Array(buffer, byteOffset, byteLength));
	}

	const layout = await readLine<[string, number[]][]>();
	const start = await readValues(layout.reduce((count, [, shape]) => count + sizeOf(shape), 0));
	return {
		layout,
		start,
		/** Returns the change of all tensors. */
		async train(parameters: Float32Array, training: LocalTraining): Promise<Float32Array> {
			ask({ kind: "train", ...training }, parameters);
			await readLine();
			return await readValues(parameters.length);
		},
		evaluate(parameters: Float32Array): Promise<{ accuracy: number; loss: number }> {
			ask({ kind: "evaluate" }, parameters);
			return readLine();
		},
		stop: () => void child.stdin.end(),
	};
}

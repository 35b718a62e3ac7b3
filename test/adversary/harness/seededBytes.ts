/** A repeatable stream of bytes, which replaces the system's generator in the test suite's sample. */
import { createCipheriv } from "node:crypto";

const keystream = () => createCipheriv("aes-128-ctr", new Uint8Array(16), new Uint8Array(16));
let stream = keystream();

export function seededBytes(length: number): Uint8Array {
	return new Uint8Array(stream.update(new Uint8Array(length)));
}

export function rewindSeededBytes(): void {
	stream = keystream();
}

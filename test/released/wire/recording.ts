/** The file format of a build's recorded messages: JSON, compressed with Brotli. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, brotliDecompressSync } from "node:zlib";
import type { Digests } from "./build.ts";

export interface Recorded {
	readonly way: "frame" | "message" | "request" | "response" | "announcement";
	/** The channel, method or topic, or a frame's type. */
	readonly name: string;
	readonly from?: string;
	readonly to?: string;
	/** Base64. */
	readonly body: string;
}

export interface Recording {
	readonly schemas: Digests;
	readonly ticket: string;
	/** The announcement topic `rounds` of the federation in the ticket. */
	readonly topic: string;
	/** One of each shape that the build sent. */
	readonly samples: readonly Recorded[];
	/** All messages that one member was sent while the first job was agreed on. */
	readonly agreement: readonly Recorded[];
	/** The charter's versions, each as canonical CBOR in base64. */
	readonly chain: readonly string[];
	readonly jobs: readonly { readonly signed: string; readonly spec: string; readonly plan: string }[];
}

export const EXTENSION = ".json.br";

const pathOf = (commit: string) => join(import.meta.dirname, commit + EXTENSION);

export function readRecording(commit: string): Recording {
	return JSON.parse(String(brotliDecompressSync(readFileSync(pathOf(commit)))));
}

export function writeRecording(commit: string, recording: Recording): void {
	writeFileSync(pathOf(commit), brotliCompressSync(JSON.stringify(recording)));
}

export function fromBase64(text: string): Uint8Array {
	return Uint8Array.from(Buffer.from(text, "base64"));
}

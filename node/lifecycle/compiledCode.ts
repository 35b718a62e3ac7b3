/**
 * Keeps the bytecode of the functions that have run, for the next start. Node's compile cache takes a module before
 * it runs, when V8 has compiled almost none of its functions. Only a script can be taken later, so the build turns its
 * large modules into scripts (scripts/cachedScripts.ts). The files lie in Node's cache; without one nothing is kept.
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { flushCompileCache, getCompileCacheDir } from "node:module";
import { basename, join } from "node:path";
import { cachedDataVersionTag } from "node:v8";
import { Script } from "node:vm";
import { threadId } from "node:worker_threads";
import { crc32 } from "node:zlib";
import { releaseMemory } from "../../crypto/releaseMemory.ts";

const CHECKSUM_BYTES = 4;
const TAG_AT_START = cachedDataVersionTag();

/** The next start would refuse what is kept while a flag of V8 is changed (node/jobs/runs/heapRoom.ts). */
const hasOtherFlags = () => cachedDataVersionTag() !== TAG_AT_START;

interface Compiled {
	readonly script: Script;
	/** CRC-32 of its source. V8 checks neither the source, but for its length, nor the bytecode. */
	readonly checksum: number;
	/** Path in the cache, without the stage. */
	readonly stem: string;
}

/** When bytecode was taken: after real work, or else after loading. */
const STAGES = ["worked", "loaded"] as const;
type Stage = (typeof STAGES)[number];

/** This thread's scripts that the cache does not have after work. */
const unworked: Compiled[] = [];

/**
 * Runs a script that is one function expression, and calls that function.
 * @returns what it returns
 */
export async function runScript(filename: string, ...args: unknown[]): Promise<unknown> {
	const source = readFileSync(filename, "utf8");
	const folder = getCompileCacheDir();
	if (folder === undefined) return new Script(source, { filename }).runInThisContext()(...args);
	const place = { checksum: crc32(source), stem: join(folder, basename(filename)) };
	const found = find(place);
	const script = new Script(source, { filename, cachedData: found?.bytecode });
	// Megabytes, which would outlive the start and wait for a full collection.
	if (found !== undefined) releaseMemory(found.file);
	const stage = script.cachedDataRejected ? undefined : found?.stage;
	const result = await script.runInThisContext()(...args);
	if (stage === undefined && !hasOtherFlags()) keep({ ...place, script }, "loaded");
	if (stage !== "worked") unworked.push({ ...place, script });
	return result;
}

/** Call when this thread has done its usual work once. Takes up to 0.1 s for a new build, and no time after that. */
export function keepCompiledCode(): void {
	if (unworked.length === 0 || hasOtherFlags()) return;
	for (const compiled of unworked.splice(0)) keep(compiled, "worked");
	// Node would wait for an orderly exit.
	flushCompileCache();
}

/** V8 refuses bytecode that was taken under other flags, and a node changes one while it works (heapRoom.ts). */
function pathOf(stem: string, stage: Stage): string {
	return `${stem}.${cachedDataVersionTag()}.${stage}`;
}

function find({
	checksum,
	stem,
}: Omit<Compiled, "script">): { stage: Stage; file: Buffer; bytecode: Buffer } | undefined {
	for (const stage of STAGES) {
		try {
			const file = readFileSync(pathOf(stem, stage));
			const bytecode = file.subarray(0, -CHECKSUM_BYTES);
			if (file.readUInt32LE(bytecode.length) === crc32(bytecode, checksum)) return { stage, file, bytecode };
		} catch {
			// Missing or cut short: it is compiled again.
		}
	}
	return undefined;
}

function keep({ script, checksum, stem }: Compiled, stage: Stage): void {
	// V8 drops bytecode that has long been unused, and ignores a cache that lacks the outermost.
	script.runInThisContext();
	const bytecode = script.createCachedData();
	const trailer = Buffer.alloc(CHECKSUM_BYTES);
	trailer.writeUInt32LE(crc32(bytecode, checksum));
	// Several nodes may share the cache.
	const draft = `${stem}.${process.pid}-${threadId}`;
	try {
		try {
			writeFileSync(draft, Buffer.concat([bytecode, trailer]), { mode: 0o600 });
			renameSync(draft, pathOf(stem, stage));
		} finally {
			rmSync(draft, { force: true });
		}
	} catch {
		// A full or read-only disk costs the next start some time, and no more.
	}
}

/**
 * Keeps the bytecode of the functions that have run, for the next start. Node's compile cache takes a module before
 * it runs, when V8 has compiled almost none of its functions. Only a script can be taken later, so the build turns its
 * large modules into scripts (scripts/cachedScripts.ts). The files lie in Node's cache; without one nothing is kept.
 */
import { closeSync, fstatSync, openSync, readSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { flushCompileCache, getCompileCacheDir } from "node:module";
import { basename, join } from "node:path";
import { cachedDataVersionTag } from "node:v8";
import { Script } from "node:vm";
import { threadId } from "node:worker_threads";
import { crc32 } from "node:zlib";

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
	const { source, checksum } = withFile(filename, (file) => ({
		source: file.toString(),
		checksum: crc32(file),
	}));
	const folder = getCompileCacheDir();
	if (folder === undefined) return new Script(source, { filename }).runInThisContext()(...args);
	const place = { checksum, stem: join(folder, basename(filename)) };
	const found = find(place, (cachedData) => new Script(source, { filename, cachedData }));
	const script = found?.script ?? new Script(source, { filename });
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

function find(
	{ checksum, stem }: Omit<Compiled, "script">,
	compile: (bytecode: Buffer) => Script,
): { stage: Stage; script: Script } | undefined {
	for (const stage of STAGES) {
		try {
			const script = withFile(pathOf(stem, stage), (file) => {
				const bytecode = file.subarray(0, -CHECKSUM_BYTES);
				return file.readUInt32LE(bytecode.length) === crc32(bytecode, checksum) && compile(bytecode);
			});
			if (script !== false) return { stage, script };
		} catch {
			// Missing or cut short: it is compiled again.
		}
	}
	return undefined;
}

/**
 * Lends a file's megabytes, in pages that go back to the system at once. An ordinary buffer waits for a full
 * collection, and once malloc has freed one of that size, it keeps as much of whatever is freed later.
 */
function withFile<T>(path: string, use: (file: Buffer) => T): T {
	const descriptor = openSync(path, "r");
	try {
		const { size } = fstatSync(descriptor);
		const pages = new ArrayBuffer(size, { maxByteLength: size });
		const file = Buffer.from(pages, 0, size);
		let filled = 0;
		for (let read = 1; read > 0; filled += read) read = readSync(descriptor, file.subarray(filled));
		const result = use(file.subarray(0, filled));
		pages.resize(0);
		return result;
	} finally {
		closeSync(descriptor);
	}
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

/** A disk that keeps only what was synced: a file's bytes once the file was, and a name once its folder was. */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";

/** The bytes of a file, or the inodes in a folder by name. */
type Synced = Buffer | ReadonlyMap<string, { readonly inode: number; readonly isFolder: boolean }>;

/** Writes what a power cut at one moment would have left of the watched folder. */
export type Remains = (to: string) => string;

/**
 * Watches the syncs below `root` until the test ends. Call it before a file is opened for synced writes. Native code goes unseen, so LevelDB's files are always lost.
 * @returns what remains after each sync so far. The last entry is a power cut now.
 */
export async function watchSyncs(root: string): Promise<Remains[]> {
	const synced = new Map<number, Synced>();
	/** Open files keep their inodes from being reused. */
	const held: number[] = [];
	const moments: Remains[] = [];
	const top = fs.statSync(root).ino;

	function note(path: string): void {
		const stats = fs.statSync(path);
		held.push(fs.openSync(path, "r"));
		if (!stats.isDirectory()) return void synced.set(stats.ino, fs.readFileSync(path));

		const entries = fs.readdirSync(path).flatMap((name) => {
			const entry = fs.lstatSync(join(path, name), { throwIfNoEntry: false });
			return entry ? [[name, { inode: entry.ino, isFolder: entry.isDirectory() }] as const] : [];
		});
		synced.set(stats.ino, new Map(entries));
	}

	function afterSync(descriptor: number): void {
		const { ino } = fs.fstatSync(descriptor);
		const path = pathsBelow(root).find((one) => fs.lstatSync(one, { throwIfNoEntry: false })?.ino === ino);
		if (path !== undefined) note(path);
		const now = new Map(synced);
		moments.push((to) => writeOut(now, { inode: top, isFolder: true }, to));
	}

	for (const path of pathsBelow(root)) note(path);
	afterSync(held[0]!);

	const { open } = fs.promises;
	const syncingEachWrite = new WeakSet<object>();
	vi.spyOn(fs.promises, "open").mockImplementation(async (path, flags, mode) => {
		const opened = await open(path, flags, mode);
		if (typeof flags === "number" && (flags & fs.constants.O_DSYNC) !== 0) syncingEachWrite.add(opened);
		return opened;
	});

	const handle = await open("/dev/null");
	const prototype = Object.getPrototypeOf(handle);
	await handle.close();
	for (const name of ["sync", "datasync", "write"]) {
		const original = prototype[name];
		vi.spyOn(prototype, name).mockImplementation(async function (this: { fd: number }, ...args) {
			const result = await original.apply(this, args);
			if (name !== "write" || syncingEachWrite.has(this)) afterSync(this.fd);
			return result;
		});
	}
	vi.spyOn(fs, "fsync").mockImplementation((descriptor, done) => {
		afterSync(descriptor);
		done(null);
	});
	syncBuiltinESMExports();

	onTestFinished(() => {
		vi.restoreAllMocks();
		syncBuiltinESMExports();
		for (const descriptor of held) fs.closeSync(descriptor);
	});
	return moments;
}

function pathsBelow(root: string): string[] {
	return ["", ...fs.readdirSync(root, { recursive: true, encoding: "utf8" })].map((name) => join(root, name));
}

function writeOut(
	synced: ReadonlyMap<number, Synced>,
	entry: { inode: number; isFolder: boolean },
	to: string,
): string {
	const content = synced.get(entry.inode);
	if (!entry.isFolder) fs.writeFileSync(to, Buffer.isBuffer(content) ? content : "", { mode: 0o600 });
	else fs.mkdirSync(to, { mode: 0o700 });

	if (entry.isFolder && content instanceof Map)
		for (const [name, inner] of content) writeOut(synced, inner, join(to, name));
	return to;
}

/** A disk that keeps only what was synced: a file's bytes once the file was, and a name once its folder was. */
import fs from "node:fs";
import { open } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";

/** The bytes of a file, or the inodes in a folder by name. */
type Synced = Buffer | ReadonlyMap<string, { readonly inode: number; readonly isFolder: boolean }>;

/** Writes what a power cut at one moment would have left of the watched folder. */
export type Remains = (to: string) => string;

/**
 * Watches the syncs below `root` until the test ends. Native code goes unseen, so LevelDB's files are always lost.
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
		note(`/proc/self/fd/${descriptor}`);
		const now = new Map(synced);
		moments.push((to) => writeOut(now, { inode: top, isFolder: true }, to));
	}

	for (const name of ["", ...fs.readdirSync(root, { recursive: true, encoding: "utf8" })])
		note(join(root, name));
	afterSync(held[0]!);

	const handle = await open("/dev/null");
	const prototype = Object.getPrototypeOf(handle);
	await handle.close();
	for (const name of ["sync", "datasync", "write"]) {
		const original = prototype[name];
		vi.spyOn(prototype, name).mockImplementation(async function (this: { fd: number }, ...args) {
			const result = await original.apply(this, args);
			if (name !== "write" || syncsEachWrite(this.fd)) afterSync(this.fd);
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

function syncsEachWrite(descriptor: number): boolean {
	const [, flags = "0"] =
		/flags:\s*(\d+)/.exec(fs.readFileSync(`/proc/self/fdinfo/${descriptor}`, "utf8")) ?? [];
	return (Number.parseInt(flags, 8) & fs.constants.O_DSYNC) !== 0;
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

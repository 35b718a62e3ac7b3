import { copyFile, mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { ShareFile } from "#node/threshold/shareFile.ts";

const KEY = new Uint8Array(32).fill(7);
const first = new Uint8Array(300).fill(1);
const second = new Uint8Array(200).fill(2);
let directory = "";

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-shares-"));
});
afterEach(() => rm(directory, { recursive: true }));

const open = () => ShareFile.open(directory, KEY);
const contentOf = async () => (await open()).content;
/** Files with anything but zeros in them. */
async function written(): Promise<string[]> {
	const names = await readdir(directory);
	const contents = await Promise.all(names.map((name) => readFile(join(directory, name))));
	return names.filter((_, i) => contents[i]?.some((byte) => byte !== 0));
}

describe("the file of a node's shares", () => {
	it("keeps what was written last, and overwrites what was there before", async () => {
		const { file, content, isDamaged } = await open();
		expect({ content, isDamaged }).toEqual({ content: undefined, isDamaged: false });
		for (const next of [first, second, first, second]) {
			await file.write(next);
			expect(await written()).toHaveLength(1);
		}
		expect(await contentOf()).toEqual(second);
		expect((await stat(join(directory, "share-a"))).mode & 0o777).toBe(0o600);
	});

	it("takes the newer and overwrites the older, where a crash came between the two", async () => {
		const { file } = await open();
		await file.write(first);
		await copyFile(join(directory, "share-a"), join(directory, "kept"));
		await file.write(second);
		await copyFile(join(directory, "kept"), join(directory, "share-a"));
		await rm(join(directory, "kept"));
		expect(await written()).toHaveLength(2);
		expect(await contentOf()).toEqual(second);
		expect(await written()).toEqual(["share-b"]);
	});

	it("goes on with the old content after a write that was torn", async () => {
		const { file } = await open();
		await file.write(first);
		for (const torn of [1, 20, 100]) {
			await writeFile(join(directory, "share-b"), new Uint8Array(torn).fill(9));
			const again = await open();
			expect(again).toMatchObject({ content: first, isDamaged: false });
		}
		await (await open()).file.write(second);
		expect(await contentOf()).toEqual(second);
	});

	it("says when nothing can be read, also under another key, and can be written again", async () => {
		await (await open()).file.write(first);
		expect(await ShareFile.open(directory, new Uint8Array(32))).toMatchObject({
			content: undefined,
			isDamaged: true,
		});
		await writeFile(join(directory, "share-a"), "no share");
		const { file, content, isDamaged } = await open();
		expect({ content, isDamaged }).toEqual({ content: undefined, isDamaged: true });
		await file.write(second);
		expect(await contentOf()).toEqual(second);
	});

	it("leaves nothing when it is erased", { tags: "core" }, async () => {
		const { file } = await open();
		await file.write(first);
		await file.erase();
		expect(await readdir(directory)).toEqual([]);
		expect(await contentOf()).toBeUndefined();
	});
});

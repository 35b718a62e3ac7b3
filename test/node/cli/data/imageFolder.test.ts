import { mkdtemp, readFile, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { writeImageTable } from "../../../../node/cli/data/imageFolder.ts";
import { writeFiles } from "../../encoders/tinyEncoders.ts";

let folder: string;
beforeEach(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-images-"));
});
afterEach(() => rm(folder, { recursive: true }));

async function listed(...names: string[]) {
	await writeFiles(folder, Object.fromEntries(names.map((name) => [name, ""])));
	const notes: string[] = [];
	const path = await writeImageTable(folder, { note: (text) => void notes.push(text) });
	return { table: await readFile(path!, "utf8"), warnings: notes.slice(1) };
}

it("takes a folder named train for a class, beside other classes", async () => {
	expect(await listed("train/1.png", "bus/1.png")).toEqual({
		table: 'image,label\n"bus/1.png","bus"\n"train/1.png","train"\n',
		warnings: [],
	});
});

it.each([
	["train/no/1.png", "Test/no/1.png", "Test, train."],
	["train/1.png", "val/1.png", "train, val."],
	["train/no/1.png", "extra/1.png", "train."],
])("refuses the parts of a split as classes: %s, %s", async (one, other, named) => {
	await expect(listed(one, other)).rejects.toThrow(`not like classes: ${named}`);
});

it("warns of images in deeper subfolders", async () => {
	const { warnings } = await listed("site-a/no/1.png", "site-b/1.png");
	expect(warnings).toEqual([expect.stringContaining("take the first subfolder as their class: 1.")]);
});

it("refuses a class whose folder is a symbolic link, by its name", async () => {
	await writeFiles(folder, { ".store/1.png": "" });
	await symlink(".store", join(folder, "maybe"));
	await expect(listed("no/1.png")).rejects.toThrow("which are not followed: maybe.");
});

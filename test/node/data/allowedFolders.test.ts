import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { AllowedFolders } from "#node/data/allowedFolders.ts";

let base: string;
const at = (path: string) => `${base}/${path}`;
const notAllowed = { code: "file.not_allowed" };

function allow(folders: string[] | undefined, maxEntries = 100): AllowedFolders {
	const excluded = ["exports/node", "exports/passphrase"].map(at);
	return new AllowedFolders({ folders: folders?.map(at), excluded, maxEntries });
}

beforeAll(async () => {
	base = await mkdtemp(join(tmpdir(), "althing-folders-"));
	for (const folder of ["exports/years", "exports/node", "exports-private", "elsewhere/deep"])
		await mkdir(at(folder), { recursive: true });
	const files = "w10.csv w2.csv .hidden passphrase node/admin.token years/1.csv years/2.csv".split(" ");
	for (const file of [...files.map((one) => `exports/${one}`), "exports-private/a.csv", "elsewhere/b.csv"])
		await writeFile(at(file), "age\n");
	const links = {
		"exports/latest.csv": "exports/years/2.csv",
		"exports/out.csv": "elsewhere/b.csv",
		"exports/out": "elsewhere",
		"exports/token.csv": "exports/node/admin.token",
		"exports/broken.csv": "nothing",
		"elsewhere/deep/in": "exports/years",
		mount: "exports",
	};
	for (const [link, target] of Object.entries(links)) await symlink(at(target), at(link));
});
afterAll(() => rm(base, { recursive: true }));

describe("allowed folders", () => {
	it("lists folders and then files, and only those that can be chosen", async () => {
		const { entries } = await allow(["exports"]).list({ folder: at("exports") });

		expect(entries.map(({ name }) => name)).toEqual(["years", "latest.csv", "w2.csv", "w10.csv"]);
		expect(entries[1]).toMatchObject({ path: at("exports/latest.csv"), kind: "file", sizeBytes: 4 });
		for (const { path } of entries.slice(1)) await allow(["exports"]).requireAllowed(path);
	});

	it.each([
		"elsewhere/b.csv",
		"exports-private/a.csv",
		"exports/../elsewhere/b.csv",
		"elsewhere/deep/in/../w2.csv",
		"exports/out.csv",
		"exports/out/b.csv",
		"exports/node/admin.token",
		"exports/token.csv",
		"exports/passphrase",
		"exports/broken.csv",
		"exports/years",
	])("refuses the file %s", async (path) => {
		await expect(allow(["exports"]).requireAllowed(at(path))).rejects.toMatchObject(notAllowed);
	});

	it.each(["", "exports/..", "exports/out", "exports/node", "exports/w2.csv"])(
		"does not list %j",
		async (folder) => {
			await expect(allow(["exports"]).list({ folder: at(folder) })).rejects.toMatchObject(notAllowed);
		},
	);

	it("refuses an address, and a path with a zero byte", async () => {
		for (const path of ["s3://bucket/a.parquet", at("exports/w2.csv\0")])
			await expect(allow(["exports"]).requireAllowed(path)).rejects.toMatchObject(notAllowed);
	});

	it("follows an allowed folder that is a link itself", async () => {
		expect((await allow(["mount/"]).list({ folder: at("mount/years") })).entries).toHaveLength(2);
	});

	it("says that an allowed folder is missing, or is the node's own", async () => {
		for (const folder of ["unmounted", "exports/node"])
			await expect(allow([folder]).list({ folder: at(folder) })).rejects.toMatchObject({
				code: "file.unreadable_folder",
			});
	});

	it("refuses a listing past the limit instead of cutting it", async () => {
		const folder = at("exports/years");
		expect((await allow(["exports"], 2).list({ folder })).entries).toHaveLength(2);
		await expect(allow(["exports"], 1).list({ folder })).rejects.toMatchObject({
			code: "file.too_many_entries",
		});
	});

	it("lists nothing without the key, and limits sessions once it is set", async () => {
		expect(await allow(undefined).list({})).toEqual({ folders: [], isRestricted: false, entries: [] });
		await expect(allow(undefined).list({ folder: at("exports") })).rejects.toMatchObject(notAllowed);
		await allow(undefined).requireAllowed(at("elsewhere/b.csv"));
		await expect(allow([]).requireAllowed(at("elsewhere/b.csv"))).rejects.toMatchObject(notAllowed);
	});
});

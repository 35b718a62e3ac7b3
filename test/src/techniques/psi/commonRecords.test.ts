/** What is put in order part by part has as many parts as it needs. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterAll, expect, it, vi } from "vitest";
import { randomBytes } from "#crypto/primitives/random.ts";
import { comparedKeysSchema } from "#src/data/keys/keyForms.ts";
import { writeCommonRecords } from "#src/techniques/psi/lists/commonRecords.ts";
import { IndexSet } from "#src/techniques/psi/lists/indexSet.ts";
import { listKeys } from "#src/techniques/psi/lists/keyList.ts";

/** By name: entries that were announced, and that came. */
const lists = vi.hoisted(() => new Map<string, { expected: number; added: number }>());
vi.mock("#src/techniques/psi/lists/partitions.ts", async (original) => {
	const real = await original<typeof import("#src/techniques/psi/lists/partitions.ts")>();
	class Partitions extends real.Partitions {
		readonly #list;
		constructor(...[path, size]: ConstructorParameters<typeof real.Partitions>) {
			super(path, size);
			this.#list = { expected: size.expected, added: 0 };
			lists.set(basename(path), this.#list);
		}
		override add(source: Uint32Array, from?: number): void {
			super.add(source, from);
			this.#list.added++;
		}
	}
	return { ...real, Partitions };
});

const directory = await mkdtemp(join(tmpdir(), "althing-common-"));
afterAll(() => rm(directory, { recursive: true }));

it("has room for records that share keys, and for records with many", async () => {
	const forms = comparedKeysSchema.parse({ separator: ";", fields: [{ kind: "similar" }, { kind: "date" }] });
	const hashing = { context: randomBytes(32), forms };
	// Five visits of each.
	const keys = async function* () {
		yield Array.from({ length: 50 }, (_, record) => `Katarzyna Kowalska;${1900 + (record % 10)}-04-03`);
	};
	const told = { self: true, other: true };
	const request = { directory, maximumRecords: 50, noise: null, place: 0, told, ...hashing };
	const listed = await listKeys(keys(), request);
	const common = new IndexSet(listed.keys);
	for (let place = 0; place < listed.keys; place++) common.add(place);
	const path = join(directory, "common.csv");
	const found = await writeCommonRecords(keys(), {
		directory,
		records: 50,
		common: common.bytes,
		path,
		...hashing,
	});
	expect(found).toEqual({ matches: 400, records: 50 });
	for (const name of ["common", "wanted"]) {
		const { expected, added } = lists.get(name)!;
		expect(added).toBe(2000);
		expect(expected).toBeGreaterThanOrEqual(added);
	}
});

import { describe, expect, it } from "vitest";
import { hashFields } from "#crypto/primitives/hash.ts";
import { commonList } from "#crypto/psi/commonList.ts";
import { namesOf } from "#crypto/psi/keyedValues.ts";
import { keysSchema } from "#src/data/keys/keyForms.ts";
import { commonOrder, KEYS_AS_WRITTEN, keyRecords } from "#src/techniques/psi/keyRecords.ts";

const JOB = hashFields("job");
const TEXT = keysSchema.parse({});

describe("records by their keys", () => {
	it("come in one order at organizations that write the common ones in their own way", () => {
		const here = ["Zoë Müller", "Bo Li", "Ann O'Brien", "Bo Li", "…", "Cy Ng"];
		const there = ["ANN OBRIEN", "Dee Poe", "zoe  muller", "BO LI"];
		const [a, b] = [here, there].map((keys) => keyRecords(keys, TEXT, JOB, 10));
		// Found by whoever compares them: the keys at places 0 and 2 here.
		const names = [0, 2].map((row) => {
			const place = a!.placeOf[row] as number;
			return a!.hashes.subarray(32 * place, 32 * place + 32);
		});
		const list = commonList(namesOf(Buffer.concat(names)));
		const [first, second] = [commonOrder(list, a!), commonOrder(list, b!)];
		expect([...first.rows].sort()).toEqual([0, 2]);
		expect(Array.from(second.rows, (row) => there[row]?.toUpperCase().slice(0, 2))).toEqual(
			Array.from(first.rows, (row) => here[row]?.toUpperCase().slice(0, 2)),
		);
		expect(second.digest).toEqual(first.digest);
		expect(commonOrder(commonList(namesOf(Buffer.concat(names))), a!).digest).not.toEqual(first.digest);
	});

	it("stand for nobody where their key is no one record's", () => {
		const keys = ["a", "b", "a", ""];
		const { placeOf: none, hashes } = keyRecords(keys, TEXT, JOB, 10);
		expect([none[0], none[2], none[3]]).toEqual([-1, -1, -1]);
		expect(none[1]).toBeGreaterThanOrEqual(0);
		expect(hashes).toHaveLength(10 * 32);
		expect(keyRecords(["A", "a"], KEYS_AS_WRITTEN, JOB, 10).placeOf).not.toContain(-1);
	});
});

it("joins 101.0 with 101, and missing or shortened keys with nobody, even in a job without `keys`", () => {
	const [floats, integers] = ["101.0", "101"].map((id) => {
		const { hashes, placeOf } = keyRecords([id, "NA", "", "1.10101E+17"], KEYS_AS_WRITTEN, JOB, 4);
		expect([...placeOf.subarray(1)]).toEqual([-1, -1, -1]);
		return hashes.subarray(32 * placeOf[0]!, 32 * (placeOf[0]! + 1));
	});
	expect(floats).toEqual(integers);
});

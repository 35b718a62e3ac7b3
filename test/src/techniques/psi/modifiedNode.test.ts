/** What a modified node gains in the semi-honest protocols. Each attack works, and the disclosure statement says so. */
import { expect, it } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { TAG_BYTES, tagsOf } from "#crypto/psi/commonTags.ts";
import { VALUE_BYTES } from "#crypto/psi/keyedValues.ts";
import { hashKey } from "#crypto/psi/keyHash.ts";
import { encodeTable, namesIn, tableBytes } from "#crypto/psi/keyValueStore.ts";
import { multiplyPoints, POINT_BYTES, pointsOfHashes } from "#crypto/psi/x25519Points.ts";
import { drawDummies, planCountNoise } from "#src/techniques/psi/countNoise.ts";
import { psiDisclosure } from "#src/techniques/psi/disclosure.ts";
import { psiJobSchema } from "#src/techniques/psi/specification.ts";
import { keysForTests } from "#test/protocols/aggregation/cohortSimulation.ts";

function assumed(job: object): string | undefined {
	const spec = {
		name: "common",
		technique: "psi",
		data: { set: "patients" },
		privacy: { mechanism: "none" },
	};
	return psiDisclosure(psiJobSchema.parse({ ...spec, ...job })).items[0]?.assumes.join("; ");
}

const listOf = (tags: Uint8Array) =>
	Array.from({ length: tags.length / TAG_BYTES }, (_, i) =>
		toHex(tags.subarray(i * TAG_BYTES, (i + 1) * TAG_BYTES)),
	);

it("finds the common keys of a noised count by blinding each key with another secret", async () => {
	const [context, secret] = [randomBytes(32), randomBytes(32)];
	const privacy = { mechanism: "site_gaussian", epsilon: 1, delta: 1e-6 };
	const held = ["ann", "bob", "cy"].map((key) => hashKey(context, key));
	const { hashes: noise } = await drawDummies(context, 0, planCountNoise(privacy));
	const shown = multiplyPoints(secret, pointsOfHashes(Buffer.concat([...held, ...noise])));

	const asked = ["ann", "dee", "cy", "eve"].map((key) => ({ key, blind: randomBytes(32) }));
	const points = asked.map(({ key, blind }) => multiplyPoints(blind, pointsOfHashes(hashKey(context, key))));
	// A set, since the honest party returns the tags in an order that reveals nothing.
	const returned = new Set(listOf(tagsOf(multiplyPoints(secret, Buffer.concat(points)), POINT_BYTES)));
	const found = asked.filter(({ blind }) =>
		listOf(tagsOf(multiplyPoints(blind, shown), POINT_BYTES)).some((tag) => returned.has(tag)),
	);
	expect(found.map(({ key }) => key)).toEqual(["ann", "cy"]);
	expect(assumed({ privacy, results: { kind: "count" } })).toMatch(
		/semi-honest.*which keys are common.*despite the noise/,
	);
	expect(assumed({ results: { kind: "count" } })).toMatch(/semi-honest.*which keys are common/);
});

it.each([
	{ protocol: "x25519" },
	{ protocol: "ristretto255" },
	{ protocol: "published_set", data: { set: "patients", publishedBy: keysForTests(1)[0]?.peer } },
])("states that one counted key of $protocol can stand for the sum of several", (job) => {
	expect(assumed(job)).toMatch(/one counted key.*all of a few keys/);
});

it("has a quarter more places in a multi-party table than keys are counted for it, plus 128", () => {
	const table = encodeTable(randomBytes(1000 * VALUE_BYTES), randomBytes(1000 * VALUE_BYTES));
	expect(namesIn(table.length)).toBe(1000);
	// Each place is an unknown of a linear system, which can have as many equations.
	expect((table.length - tableBytes(0)) / VALUE_BYTES).toBe(1250);
	expect(assumed({ protocol: "shares_of_zero" })).toMatch(/semi-honest.*a quarter more keys.*plus 128/);
});

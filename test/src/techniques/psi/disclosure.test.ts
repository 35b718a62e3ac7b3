import { expect, it } from "vitest";
import { generateIdentitySeed, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { disclosureOf, traitsOf } from "#src/catalog/techniques.ts";
import { ASSUMPTIONS, exactItems } from "#src/jobs/disclosure.ts";
import { psiJobSchema } from "#src/techniques/psi/specification.ts";

const [a, b, c] = [0, 1, 2].map(() => signingKeyFromSeed(generateIdentitySeed()).peer) as [
	string,
	string,
	string,
];
const NOISE = { mechanism: "site_gaussian", epsilon: 1, delta: 1e-6 };
const SUM = { kind: "sum", value: { of: a, column: "visits", largest: 20 } };

const job = (data: object, rest: object = {}) =>
	psiJobSchema.parse({
		name: "common",
		technique: "psi",
		data: { set: "patients", ...data },
		privacy: { mechanism: "none" },
		...rest,
	});
const queried = (spec: ReturnType<typeof job>) => [a, b, c].map((peer) => traitsOf(spec).keysQueried?.(peer));

it.each(["x25519", "ristretto255", "shares_of_zero"])(
	"states that %s reveals the exact intersection to its recipients only",
	(protocol) => {
		const spec = job({ from: [a, b], maximumKeysQueried: 2500 }, { protocol, results: { to: [a] } });
		const [result] = exactItems(disclosureOf(spec));
		expect(result).toMatchObject({ id: "common_keys", to: { kind: "peers", peers: [a] } });
		expect(result?.what).toContain("up to 2,500 keys");
		expect(result?.assumes.includes(ASSUMPTIONS.semiHonest)).toBe(protocol !== "ristretto255");
		expect(disclosureOf(spec).status).toBe(protocol === "x25519" ? "stable" : "experimental");
		expect(queried(spec)).toEqual([0, 2500, 0]);
	},
);

it("never names the owner of a published list as a recipient", () => {
	const named = job({ from: [a, b], publishedBy: b }, { protocol: "published_set" });
	expect(disclosureOf(named).items[0]?.to).toEqual({ kind: "peers", peers: [a] });
	expect(queried(named)).toEqual([0, 1_000_000, 0]);
	const unnamed = job({ publishedBy: b }, { protocol: "published_set" });
	expect(disclosureOf(unnamed).items[0]?.to.kind).toBe("role");
});

it("states that a threshold intersection reveals who holds each key, and adds up the recipients' lists", () => {
	const spec = job(
		{ from: [a, b, c], maximumRecords: 100 },
		{ protocol: "shares_of_zero", results: { atLeast: 2 } },
	);
	expect(disclosureOf(spec).items[0]?.what).toContain("which organizations hold each");
	expect(queried(spec)).toEqual([200, 200, 200]);
});

it.each([{ kind: "count" }, SUM])("has an exact item for a $kind only without noise", (results) => {
	const id = `common_${results.kind}`;
	expect(exactItems(disclosureOf(job({}, { results })))[0]?.id).toBe(id);
	expect(disclosureOf(job({}, { results })).status).toBe("experimental");
	const noised = job({}, { results, privacy: NOISE });
	expect(disclosureOf(noised).items).toMatchObject([
		{ id, protection: { kind: "differential_privacy", epsilon: 1, delta: 1e-6 } },
		{ id: "list_length", protection: { kind: "public_size" } },
		{ id: "public_size" },
	]);
	expect(traitsOf(noised).keysQueried).toBeUndefined();
});

it("states that a modified node can use each step of a sum for another key", () => {
	expect(disclosureOf(job({}, { results: SUM })).items[0]?.assumes.join()).toContain("20 times as many keys");
});

it("states that two noised results cost more than the job's epsilon together", () => {
	const assumed = (results: object) =>
		disclosureOf(job({ from: [a, b] }, { results, privacy: NOISE })).items[0]?.assumes.join();
	expect(assumed({ kind: "count" })).toContain("nobody sees both");
	expect(assumed({ kind: "count", to: [a] })).not.toContain("nobody sees both");
});

it("states repeated answers unless the job is answered once", () => {
	const repeats = (rest: object, data = {}) =>
		disclosureOf(job(data, rest)).items[0]?.assumes.join().includes("answered again");
	const protocols = ["x25519", "ristretto255", "shares_of_zero"];
	expect(protocols.map((protocol) => repeats({ protocol }))).toEqual([true, true, true]);
	const bounded = { maximumKeysQueried: 100 };
	expect(protocols.map((protocol) => repeats({ protocol }, bounded))).toEqual([false, false, true]);
	expect(repeats({ results: { kind: "count" } })).toBe(false);
	expect(repeats({ results: { kind: "count" }, privacy: NOISE })).toBe(false);
});

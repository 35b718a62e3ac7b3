import { expect, it } from "vitest";
import { generateIdentitySeed, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { declaredSize, largestDeclared, outgrown } from "#node/jobs/admission/declaredSize.ts";
import { signResponse, verifyResponse } from "#protocols/agreement/messages.ts";
import { stateDisclosure } from "#src/catalog/disclosureText.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { disclosureOf, techniqueOf } from "#src/catalog/techniques.ts";
import { catalog } from "#src/data/catalog.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";

const key = signingKeyFromSeed(generateIdentitySeed());
const who = { participants: 3, corruption: 0, minimumSurvivors: 3 };
const sizes = { trainingRows: 800, heldOutRows: 200 };

function countJob(keys: object = {}) {
	const query = { kind: "count", privacy: { epsilon: 1, delta: 1e-6 }, ...keys };
	return resolveSpecification(
		checkAnyJob({ name: "count", technique: "query", data: { set: "breast-cancer" }, query }),
	);
}

const startOf = (...declared: (number | undefined)[]) =>
	({ participants: declared.map((publicSize) => ({ response: { peer: key.peer, publicSize } })) }) as never;

it("declares a size only for a job without a stated cap, whose disclosure statement says so", () => {
	const stated = countJob({ maximumRecordsPerSite: 1000 });
	expect(declaredSize(countJob(), sizes, key.peer)).toBe(1000);
	expect(declaredSize(stated, sizes, key.peer)).toBeUndefined();
	expect(JSON.stringify(disclosureOf(countJob()))).toContain("acceptance declares");
	expect(JSON.stringify(disclosureOf(stated))).not.toContain("acceptance declares");
});

it("declares persons for a job with DP, and rows only for one that discloses them", () => {
	const data = { set: "visits", description: { ...catalog.get("breast-cancer")!.description, person: "id" } };
	const job = (keys: object) => resolveSpecification(checkAnyJob({ name: "job", data, ...keys }));
	const privacy = { epsilon: 1, delta: 1e-6, unit: "person" };
	const noised = job({ technique: "query", query: { kind: "count", privacy } });
	const program = { name: "sum", column: "concavity_mean", bounds: [0, 1] };
	const exact = job({
		technique: "secure_mpc",
		protocol: "secret_sharing",
		program,
		privacy: { mechanism: "none" },
	});
	const seen = [noised, exact].map((spec) => [
		declaredSize(spec, { ...sizes, publicRows: 7000 }, key.peer),
		stateDisclosure(spec, { nameOf: String }).items.find(({ id }) => id === "public_size")?.protectionText,
	]);
	expect(seen).toEqual([
		[1000, expect.stringMatching(/count of persons; in a refusal for lack of memory/)],
		[7000, expect.stringMatching(/count of rows; also whether the exact count is below/)],
	]);
});

it("plans for the largest declared size, and ignores declarations where the cap is stated", () => {
	expect(largestDeclared(countJob(), startOf(10, undefined, 50_000_000))).toEqual({
		largestSize: 50_000_000,
	});
	expect(largestDeclared(countJob({ maximumRecordsPerSite: 1000 }), startOf(2 ** 50))).toEqual({});
	const planFor = (largestSize: number) => planJob(countJob(), { ...who, largestSize });
	expect(planFor(50_000_000).planned).toMatchObject({ recordCap: 50_000_000 });
	expect(planFor(1000).hash).not.toEqual(planFor(1001).hash);
	expect(planFor(1000).total).toEqual(planFor(50_000_000).total);
	expect(() => planFor(2 ** 50)).toThrow(expect.objectContaining({ code: "privacy.no_headroom" }));
});

it("refuses a public size just above a stated cap, or above the size that was planned for", () => {
	const unfitAt = (maximumRecordsPerSite: number) => {
		const spec = countJob({ maximumRecordsPerSite });
		return techniqueOf(spec).unfit(spec, { ...sizes, description: spec.data.description!, submitted: false });
	};
	expect(unfitAt(1000)).toBeUndefined();
	expect(unfitAt(999)).toMatchObject({ code: "policy.many_records" });
	expect(outgrown(countJob(), sizes, { ...who, largestSize: 1000 })).toBeUndefined();
	expect(outgrown(countJob(), sizes, { ...who, largestSize: 999 })).toMatchObject({
		code: "policy.many_records",
	});
});

it("signs the declared size", () => {
	const scope = { federationId: "federation" };
	const answer = { jobId: "0".repeat(32), accept: true, commitment: new Uint8Array(32), reason: "" };
	const response = signResponse(scope, key, { ...answer, publicSize: 1000 });
	expect(verifyResponse(scope, response)).toBe(true);
	for (const publicSize of [10, undefined])
		expect(verifyResponse(scope, { ...response, publicSize })).toBe(false);
});

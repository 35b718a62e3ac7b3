import { expect, it } from "vitest";
import { parseAnyJob } from "#src/catalog/specification.ts";
import { psiJobSchema } from "#src/techniques/psi/specification.ts";
import { setIntersection } from "#src/techniques/psi/technique.ts";

const enough = (atLeast: number, job: object = {}) =>
	psiJobSchema.parse({
		name: "common",
		technique: "psi",
		protocol: "shares_of_zero",
		data: { set: "patients" },
		results: { atLeast },
		privacy: { mechanism: "none" },
		...job,
	});

it("takes so many organizations for enough as can be told apart among those that are compared", () => {
	const { requireSafe } = setIntersection.traits(enough(3));
	for (const participants of [3, 13, 60]) expect(() => requireSafe?.(participants)).not.toThrow();
	for (const participants of [2, 80])
		expect(() => requireSafe?.(participants)).toThrow("results.atLeast must be");
	expect(() => enough(2, { protocol: "x25519" })).toThrow("requires protocol multi_party");
	expect(setIntersection.plan(enough(3), { participants: 5, corruption: 1 } as never)).toBeNull();
});

it("refuses oblivious_transfer in a job file and in a peer's proposal, and names x25519", () => {
	const job = {
		name: "common",
		technique: "psi",
		protocol: "oblivious_transfer",
		data: { set: "patients" },
		privacy: { mechanism: "none" },
	};
	const refusal = /protocol oblivious_transfer is no longer supported.*Use protocol x25519/;
	expect(() => parseAnyJob(JSON.stringify(job), "job.yaml")).toThrow(refusal);
	// A member checks a proposal's traits before it accepts.
	expect(() => setIntersection.traits(psiJobSchema.parse(job)).requireSafe?.(2)).toThrow(refusal);
	expect(setIntersection.protocols?.names).not.toContain("oblivious_transfer");
});

it("stores protocol multi_party as shares_of_zero, so that both spellings have one hash", () => {
	const [preferred, stored] = ["multi_party", "shares_of_zero"].map((protocol) => enough(3, { protocol }));
	expect(preferred!.protocol).toBe("shares_of_zero");
	expect(setIntersection.hash(preferred!)).toEqual(setIntersection.hash(stored!));
	expect(() => enough(3, { protocol: "multiparty" })).toThrow("multi_party");
});

it("asks more memory and time for a comparison at each organization than for one", async () => {
	const who = { participants: 5, corruption: 0, minimumSurvivors: 5 };
	const [all, some] = [enough(5), enough(3)].map((spec) =>
		setIntersection.protocols?.effort(spec, who, 10_000),
	);
	expect((await some)?.cpuSeconds).toBeGreaterThan(2 * ((await all)?.cpuSeconds ?? Number.NaN));
	const bytes = (spec: ReturnType<typeof enough>) =>
		setIntersection.jobPlan(spec, who, null).footprintBytes({ rows: 10_000 } as never);
	expect(bytes(enough(3))).toBeGreaterThan(bytes(enough(3, { results: {} })));
});

it("compares keys with organizations that may cheat by protocols that withstand them alone", () => {
	const plan = (job: object, corruption: number) => () =>
		setIntersection.plan(
			psiJobSchema.parse({
				name: "common",
				technique: "psi",
				data: { set: "patients" },
				privacy: { mechanism: "none" },
				...job,
			}),
			{ participants: 5, corruption } as never,
		);
	const refused = (advice: string) =>
		expect.objectContaining({ code: "job.too_many_corrupt", message: expect.stringContaining(advice) });
	expect(plan({ protocol: "x25519" }, 0)()).toBeNull();
	expect(plan({ protocol: "x25519" }, 1)).toThrow(refused("Use protocol ristretto255"));
	expect(plan({ protocol: "ristretto255" }, 1)()).toBeNull();
	expect(plan({ results: { kind: "count" } }, 1)).toThrow(refused("Counts and sums have no proofs"));
});

/** Every round has one sum, up to the largest federation. The jobs are planned, not run. */
import { describe, expect, it } from "vitest";
import { requireCharter } from "#node/jobs/admission/charterFloor.ts";
import { cohortSecurityOf } from "#node/jobs/admission/cohortSecurity.ts";
import { participationOf } from "#node/jobs/admission/selection.ts";
import { MAX_MEMBERS, rulesSchema } from "#protocols/federation/charter/rules.ts";
import type { Charter } from "#protocols/federation/index.ts";
import { checkAnyJob, checkSignedJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed, techniqueOf } from "#src/catalog/techniques.ts";

const data = { set: "spambase" };
const NOISED = { mechanism: "distributed_gaussian", epsilon: 2, delta: 1e-6 };
const JOBS = {
	query: {
		name: "count",
		technique: "query",
		data,
		query: { kind: "count", privacy: { epsilon: 1, delta: 1e-6 } },
	},
	additive: { data, model: { kind: "additive" }, privacy: { epsilon: 2 } },
	logistic: { data, model: { kind: "logistic_regression" }, privacy: { epsilon: 2 } },
	trees: { data, model: { kind: "boosted_trees" }, privacy: NOISED },
};

function createCharter(size: number, rules: object = { maximumMembers: MAX_MEMBERS }): Charter {
	const members = Array.from({ length: size }, (_, index) => ({ peer: `peer${index}` }));
	return { members, rules: rulesSchema.parse(rules) } as unknown as Charter;
}

const LARGEST = createCharter(MAX_MEMBERS);
const propose = (job: object) => resolveSpecification(asProposed(checkAnyJob(job)));
const readStored = (job: object, cohortSize: number) =>
	resolveSpecification(checkSignedJob({ ...propose(job), aggregation: { cohortSize } }));

function plan(job: object, largestSize: number) {
	const spec = propose(job);
	return techniqueOf(spec).plan(spec, { ...requireCharter(spec, LARGEST), largestSize });
}

describe("among 1,024 members", { timeout: 120_000 }, () => {
	it.each(Object.entries(JOBS))("the default %s job is planned", (_, job) => {
		expect(() => plan(job, 32_768)).not.toThrow();
	});

	it.each([1024, 615])("%i participants form one sum on a ring", (participants) => {
		const spec = propose(JOBS.logistic);
		const security = cohortSecurityOf(spec, participationOf(spec, LARGEST, participants));
		expect(security).toMatchObject({ participants, graph: "ring" });
		expect(security).not.toHaveProperty("cohorts");
	});

	it("a sum that does not fit names a remedy that works", () => {
		expect(() => plan(JOBS.additive, 65_536)).toThrow(/lower privacy.samplingRate/);
		expect(() =>
			plan({ ...JOBS.additive, privacy: { epsilon: 2, samplingRate: 0.1 } }, 65_536),
		).not.toThrow();
	});
});

describe("aggregation.cohortSize", () => {
	const REFUSAL = /aggregation.cohortSize is no longer supported. Remove the key/;

	it.each(Object.entries(JOBS))("is refused in a submitted or proposed %s job", (_, job) => {
		expect(() => checkAnyJob({ ...job, aggregation: { cohortSize: 512 } })).toThrow(REFUSAL);
		expect(() => requireCharter(readStored(job, 512), LARGEST)).toThrow(REFUSAL);
	});

	it.each([
		[12, { corruption: 1, minimumSurvivors: 3, cohorts: 3 }],
		[14, { corruption: 1, minimumSurvivors: 3, cohorts: 3 }],
		[11, { corruption: 1, minimumSurvivors: 4, cohorts: 2 }],
	])("still sizes the noise of a stored training among %i for one cohort", (size, expected) => {
		const charter = createCharter(size, { assumedCorruptFraction: 0.1, minimumSurvivorFraction: 0.75 });
		expect(participationOf(readStored(JOBS.logistic, 4), charter, size)).toMatchObject(expected);
	});
});

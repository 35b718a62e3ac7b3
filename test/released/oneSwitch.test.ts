/**
 * A release adds one capability and at most one study revision, and no job key that switches a fix on. A member that runs
 * the previous release reads every job that it could read before.
 */
import { readFileSync } from "node:fs";
import { Ajv } from "ajv";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { decodeCanonical } from "../../crypto/encoding/cbor.ts";
import { requireEnoughUpgraded } from "../../node/jobs/admission/upgrades.ts";
import { requireWaitable } from "../../node/jobs/admission/waiting.ts";
import { proposedJob } from "../../node/jobs/proposedJob.ts";
import { decodeFrame, FRAME } from "../../node/network/libp2p/wire/frames.ts";
import { buildMeasuringJob } from "../../node/training/agree/agreedTraining.ts";
import { CharterChain, parseTicket } from "../../protocols/federation/index.ts";
import { lackedBy, newestOf, SPOKEN, type Spoken } from "../../protocols/version.ts";
import { type Example, surface } from "../../scripts/surface.ts";
import { resolveSpecification } from "../../src/catalog/specification.ts";
import { capabilitiesOf } from "../../src/catalog/techniques.ts";
import { datasetSchemaShape } from "../../src/data/schema.ts";
import { REVISIONS } from "../../src/techniques/study/contract/revisions.ts";
import { fromBase64, readRecording } from "./wire/recording.ts";

const PREVIOUS = "d6ae07fd";

const readRecord = (file: string) => readFileSync(new URL(`./${PREVIOUS}/${file}`, import.meta.url), "utf8");
const recording = readRecording(PREVIOUS);
const schemas = JSON.parse(readRecord("surface.json")).files;
const frames = recording.samples.flatMap(({ way, body }) =>
	way === "frame" ? [decodeFrame(fromBase64(body))] : [],
);
const previous = decodeCanonical(frames.find(({ type }) => type === FRAME.hello)!.body) as unknown as Spoken;

/** The kinds of file in a surface that are jobs. */
const JOB_KINDS = Object.keys(schemas).filter((kind) => /\bjob\b/.test(kind));

/** Lists the keys of a JSON schema, such as `training.rounds`. */
function listKeys(schema: unknown, path = ""): string[] {
	if (typeof schema !== "object" || schema === null) return [];
	const { properties = {}, ...others } = schema as { properties?: object };
	return [
		...Object.entries(properties).flatMap(([key, inner]) => [
			path + key,
			...listKeys(inner, `${path}${key}.`),
		]),
		...Object.values(others).flatMap((inner) => listKeys(inner, path)),
	];
}

/** The keys of a survival model, those of the label that they become in a schema, those of a proposed training, and the mark of an evaluation of boosted splines. */
const FEATURE_KEY =
	/^data\.(time|event|horizons)$|\.label\.(event|horizons)$|^followedBy\.(event|horizons|ranges)|^evaluation\.testedFit$|^recipient$/;
/** The keys of a PEFT adapter, and of an app that takes the server's step. */
const TRAINER_KEY = /^(model\.adapter|training\.serverStep)\b/;
/** The keys of a study that validates a model. */
const VALIDATION_KEY =
	/^(predictions|takesFile)\b|^analyses\.(score|scoreType|outcome|coefficients|horizons|thresholds|sites)\b/;
/** The keys of the methods that analyses have gained. */
const METHOD_KEYS = [
	"analyses.clusterEffects",
	"analyses.smallLevels",
	"analyses.order",
	"analyses.proportionalOddsTest",
	"analyses.link",
	"analyses.skewed",
	"analyses.fisher",
	"analyses.standardize",
	"analyses.restrictedMean",
	"analyses.strata",
	"analyses.intervalScale",
	"analyses.competing",
	"analyses.correlation",
	"analyses.integration",
	"analyses.distribution",
	"analyses.splitAt",
	"analyses.splitTerms",
	"analyses.per",
	"analyses.personTime",
	"analyses.revealTimes",
	"analyses.ties",
	"analyses.crude",
	"analyses.levelCounts",
	"analyses.subgroups",
	"analyses.subgroups.effect",
	"analyses.subgroups.by",
];

describe("since 0.4.0, this build has added", { tags: ["core"] }, () => {
	it("one capability, and no protocol version", () => {
		expect(lackedBy(previous, SPOKEN.capabilities)).toEqual(["edition-5"]);
		expect(lackedBy(SPOKEN, previous.capabilities)).toEqual([]);
		expect([SPOKEN.protocolVersion, newestOf(SPOKEN)]).toEqual([
			previous.protocolVersion,
			newestOf(previous),
		]);
	});

	it("one study revision", () => {
		expect(REVISIONS).toEqual([...schemas["study job"].properties.revision.enum, 5]);
	});

	it("no job key but the edition and those of new features", () => {
		const { files } = surface();
		const added = JOB_KINDS.flatMap((kind) => {
			const before = new Set(listKeys(schemas[kind]));
			return listKeys(files[kind]).filter((key) => !before.has(key));
		});
		const advice =
			"A fix applies to every job of the new edition or revision. List here only the key of a new feature";
		expect([...new Set(added)], advice).toEqual(expect.arrayContaining(["edition"]));
		expect(
			added.filter(
				(key) =>
					!["edition", "aggregation.narrowRing", ...METHOD_KEYS].includes(key) &&
					![FEATURE_KEY, TRAINER_KEY, VALIDATION_KEY].some((pattern) => pattern.test(key)),
			),
			advice,
		).toEqual([]);
	});
});

const { head } = CharterChain.verify(
	recording.chain.map((link) => decodeCanonical(fromBase64(link))),
	parseTicket(recording.ticket).federationId,
);

/** Drafts a job in the recorded federation of four, in which the first `outdated` members run 0.4.0. */
function draft(job: object, outdated: number) {
	const old = head.members.slice(0, outdated).map(({ peer }) => peer);
	const of = (peer: string) => (old.includes(peer) ? previous : SPOKEN);
	const network = { versions: { of } } as never;
	const { spec } = proposedJob(job as never, head, { datasets: new Map(), network } as never);
	return { spec, resolved: resolveSpecification(spec), network };
}

// A surface omits that the schemas of jobs refuse unknown keys.
const ajv = new Ajv({ strict: false, validateFormats: false, unicodeRegExp: false });
const refuseUnknownKeys = (_: string, value: { type?: string; properties?: object }) =>
	value?.type === "object" && value.properties ? { additionalProperties: false, ...value } : value;
const strictSchemas = JSON.parse(JSON.stringify(schemas), refuseUnknownKeys);

/** Returns what the job schema of 0.4.0 has against a specification. */
function findObjections(kind: string, spec: object): unknown {
	ajv.validate(strictSchemas[kind], JSON.parse(JSON.stringify(spec)));
	return ajv.errors;
}

const columns = {
	age: { kind: "number", bounds: [0, 128], missing: 1, unreadable: "missing" },
	ill: { kind: "category", values: ["no", "yes"] },
};
const openSchema = datasetSchemaShape.parse({ name: "set", features: { scale: "symmetric", columns } });
const MEASUREMENT = buildMeasuringJob("ill", openSchema, {
	choices: { label: "ill", epsilon: 2, delta: 1e-6 },
	ranges: [{ column: "age", low: 30, median: 50, high: 80 }],
});

const isFederatedJob = (kind: string) => JOB_KINDS.includes(kind) && !kind.startsWith("differential_privacy");
// The jobs on built-in datasets. Those for trees were recorded without a hash.
const examples = (parse(readRecord("examples.yaml")) as Example[])
	.filter(
		({ from, kind, specificationHash }) =>
			isFederatedJob(kind) && (specificationHash || from.includes("spambase")),
	)
	.map(({ from, kind, text }) => ({ from, kind: kind as string, job: parse(text) as object }));
const JOBS = [...examples, { from: "a measurement for a training", kind: "query job", job: MEASUREMENT }];

describe("with a member that runs 0.4.0", { tags: ["core"] }, () => {
	it.each(JOBS)("$from is proposed in a form that it reads", ({ kind, job }) => {
		const { spec, resolved } = draft(job, 1);
		expect(findObjections(kind, spec)).toBeNull();
		expect(lackedBy(previous, capabilitiesOf(resolved))).toEqual([]);
	});

	it("a job file cannot set the edition", () => {
		expect(draft({ ...MEASUREMENT, edition: 5 }, 1).spec).not.toHaveProperty("edition");
	});

	describe("a job that needs something new", () => {
		const study = { ...examples.find(({ kind }) => kind === "study job")!.job, revision: 5 };
		const mustUpgrade = head.members.map(({ organization }) => `${organization} must upgrade to take part`);
		const refusalOf = (sentence: string) =>
			expect.objectContaining({ code: "job.upgrade_needed", message: expect.stringContaining(sentence) });

		it("is refused with the names of those who must upgrade, if the others are too few", () => {
			const { resolved, network } = draft(study, 2);
			for (const sentence of mustUpgrade.slice(0, 2))
				expect(() => requireEnoughUpgraded(resolved, head, network)).toThrow(refusalOf(sentence));
			expect(() => requireEnoughUpgraded(resolved, head, network)).not.toThrow(mustUpgrade[2]);
		});

		it("is refused with that member's name, if it waits for the member", () => {
			const { resolved, network } = draft({ ...study, waitFor: "all" }, 1);
			expect(() => requireWaitable(resolved, head, network)).toThrow(refusalOf(mustUpgrade[0]!));
		});

		it("names that member in a notice, if it can start without the member", () => {
			const { resolved, network } = draft(study, 1);
			expect(requireEnoughUpgraded(resolved, head, network)).toEqual([
				expect.stringContaining(mustUpgrade[0]!),
			]);
		});
	});
});

it("among upgraded members, a job needs the new capability exactly if 0.4.0 cannot read it", {
	tags: ["core"],
}, () => {
	const switched = JOBS.filter(({ from, kind, job }) => {
		const { spec, resolved } = draft(job, 0);
		const isNew = capabilitiesOf(resolved).includes("edition-5");
		expect(findObjections(kind, spec) !== null, from).toBe(isNew);
		return isNew;
	});
	expect(new Set(switched.map(({ kind }) => kind))).toEqual(
		new Set(["federated_learning job", "job for tables", "study job", "query job"]),
	);
	expect(switched.filter(({ kind }) => kind === "query job").map(({ job }) => job)).toEqual([MEASUREMENT]);
});

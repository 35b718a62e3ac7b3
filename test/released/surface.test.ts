/** Programs written for a released commit find all that they use in the current version. */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { toHex } from "../../crypto/encoding/cbor.ts";
import { type Example, type Surface, surface, writtenFiles } from "../../scripts/surface.ts";
import {
	checkSignedJob,
	parseAnyJob,
	resolveSpecification,
	specificationHash,
} from "../../src/catalog/specification.ts";
import { planJob } from "../src/catalog/jobPlan.ts";
import released from "./03bc768/surface.json" with { type: "json" };
import second from "./39eec549/surface.json" with { type: "json" };
import third from "./9350ca2f/surface.json" with { type: "json" };
import { losses } from "./losses.ts";

const before = released as unknown as Surface;
const TWO_PARTIES = { participants: 2, corruption: 0, minimumSurvivors: 2 };
const TEN_PARTIES = { participants: 10, corruption: 1, minimumSurvivors: 6 };

describe("the surface of 03bc768", () => {
	it("is all there, new things aside", () => {
		expect(losses(before, surface())).toEqual([]);
	});

	// biome-ignore lint/suspicious/noExplicitAny: changes reach into JSON of any shape
	it.each<[string, (now: any) => void]>([
		[
			"althing data add --stream is gone",
			(now) => delete now.commands["althing data add"].options["--stream"],
		],
		[
			"althing job show: no more calls without argument 2",
			({ commands }) => {
				commands["althing job show"].arguments.push({ required: true, variadic: false });
			},
		],
		[
			"node.yaml jobs running is gone",
			({ files }) => delete files["node.yaml"].properties.jobs.properties.running,
		],
		[
			"node.yaml health port has a tighter minimum",
			({ files }) => {
				files["node.yaml"].properties.health.properties.port.minimum = 1;
			},
		],
		[
			"data description name has a tighter maxLength",
			({ files }) => {
				files["data description"].properties.name.maxLength = 63;
			},
		],
		["node.yaml policy is required now", ({ files }) => files["node.yaml"].required.push("policy")],
		[
			"job.list answers jobs[] state is no longer running",
			({ methods }) => {
				const { state } = methods["job.list"].result.properties.jobs.items.properties;
				state.enum = state.enum.filter((one: string) => one !== "running");
			},
		],
		["job.show takes job is gone", ({ methods }) => delete methods["job.show"].params.properties.job],
		[
			"error budget.exceeded was 6 and is 1",
			({ errors }) => {
				errors["budget.exceeded"] = 1;
			},
		],
	])("is not when %s", (loss, change) => {
		const now = structuredClone(released);
		change(now);
		expect(losses(before, now as unknown as Surface)).toContain(loss);
	});
});

describe("the surface of 39eec549", () => {
	it("is all there, new things aside", () => {
		expect(losses(second as unknown as Surface, surface())).toEqual([]);
	});
});

describe("the surface of 9350ca2f", () => {
	const recorded = third as unknown as Surface;

	it("is all there, new things aside", () => {
		expect(losses(recorded, surface())).toEqual([]);
	});

	it.each(["JavaScript startDaemon", "Python althing_node.connect", "R export(study_coxph)"])(
		"is not without %s",
		(name) => {
			const sdkNames = third.sdkNames.filter((other) => other !== name);
			expect(losses(recorded, { ...recorded, sdkNames })).toEqual([`${name} is gone`]);
		},
	);
});

describe.each(["03bc768", "39eec549", "9350ca2f"])("the example files of %s", (commit) => {
	const examples: Example[] = parse(
		readFileSync(new URL(`./${commit}/examples.yaml`, import.meta.url), "utf8"),
	);
	const jobs = examples.filter(({ specificationHash }) => specificationHash !== undefined);

	/** Adds the defaults that the first two releases wrote into the jobs they signed, and that have since been corrected. */
	const asSigned = (job: { query?: object; keys?: { fields: object[] } }) => {
		if (commit === "9350ca2f") return job;
		if (job.query !== undefined) job.query = { maximumRecordsPerSite: 1_000_000, ...job.query };
		if (job.keys !== undefined)
			job.keys.fields = job.keys.fields.map((field) => ({
				ignore: ["case", "accents", "spaces", "punctuation"],
				...field,
			}));
		return job;
	};

	it.each(examples)("$from is a valid $kind", ({ kind, text }) => {
		expect(writtenFiles[kind].safeParse(parse(text)).error).toBeUndefined();
	});

	it.each(jobs)("$from is planned, and keeps its hash", ({ from, kind, text, specificationHash: hash }) => {
		expect(toHex(specificationHash(resolveSpecification(checkSignedJob(asSigned(parse(text))))))).toBe(hash);
		const spec = resolveSpecification(parseAnyJob(text, from));
		const isForTwo = ["psi job", "encrypted regression job"].includes(kind) || /protocol: garbled/.test(text);
		const plan = planJob(spec, isForTwo ? TWO_PARTIES : TEN_PARTIES);
		expect(plan.rounds).toBeGreaterThan(0);
	});
});

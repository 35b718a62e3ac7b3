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
import { RELEASED_COMMITS } from "./commits.ts";
import { losses } from "./losses.ts";

const TWO_PARTIES = { participants: 2, corruption: 0, minimumSurvivors: 2 };
const TEN_PARTIES = { participants: 10, corruption: 1, minimumSurvivors: 6 };

const readRecord = (commit: string, file: string) =>
	readFileSync(new URL(`./${commit}/${file}`, import.meta.url), "utf8");
const readSurface = (commit: string): Surface => JSON.parse(readRecord(commit, "surface.json"));

it("the surface of every release is all there, new things aside", { tags: ["core"] }, () => {
	const now = surface();
	for (const commit of RELEASED_COMMITS) expect.soft(losses(readSurface(commit), now), commit).toEqual([]);
});

describe("the surface of 03bc768", () => {
	const before = readSurface("03bc768");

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
		const now = structuredClone(before);
		change(now);
		expect(losses(before, now)).toContain(loss);
	});
});

describe("the surface of d6ae07fd", () => {
	const recorded = readSurface("d6ae07fd");

	it("is not without the method train.plan", () => {
		const { "train.plan": _, ...methods } = recorded.methods;
		expect(losses(recorded, { ...recorded, methods })).toEqual(["train.plan is gone"]);
	});

	it.each([
		"JavaScript startDaemon",
		"JavaScript createRpcClient(onWarning)",
		"Python althing_node.connect",
		"Python Node.call",
		"Python connect(directory at 1)",
		"Python torch.train(epoch)",
		"R export(study_coxph)",
		"R study_glm(weights at 5)",
	])("is not without %s", (name) => {
		const without = (names: readonly string[] = []) => names.filter((other) => other !== name);
		const now = { sdkNames: without(recorded.sdkNames), sdkSignatures: without(recorded.sdkSignatures) };
		expect(losses(recorded, { ...recorded, ...now })).toEqual([`${name} is gone`]);
	});
});

describe.each(RELEASED_COMMITS)("the example files of %s", (commit) => {
	const examples: Example[] = parse(readRecord(commit, "examples.yaml"));
	const jobs = examples.filter(({ specificationHash }) => specificationHash !== undefined);

	/** Adds the defaults that the first two releases wrote into the jobs they signed, and that have since been corrected. */
	const asSigned = (job: { query?: object; keys?: { fields: object[] } }) => {
		if (!["03bc768", "39eec549"].includes(commit)) return job;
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

	it.each(jobs)(
		"$from keeps its hash, and is planned unless its mode was removed",
		({ from, kind, text, specificationHash: hash }) => {
			expect(toHex(specificationHash(resolveSpecification(checkSignedJob(asSigned(parse(text))))))).toBe(
				hash,
			);
			if (/mode: (bucketed|strict)/.test(text)) {
				expect(() => parseAnyJob(text, from)).toThrow("is no longer supported");
				return;
			}

			const spec = resolveSpecification(parseAnyJob(text, from));
			const isForTwo =
				["psi job", "encrypted regression job"].includes(kind) || /protocol: garbled/.test(text);
			const plan = planJob(spec, isForTwo ? TWO_PARTIES : TEN_PARTIES);
			expect(plan.rounds).toBeGreaterThan(0);
		},
	);
});

/** Programs written for the last release find all that they use in the current version. */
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
import { losses } from "./losses.ts";
import { REMOVALS } from "./removals.ts";

const TWO_PARTIES = { participants: 2, corruption: 0, minimumSurvivors: 2 };
const TEN_PARTIES = { participants: 10, corruption: 1, minimumSurvivors: 6 };

const readRecord = (file: string) => readFileSync(new URL(`./e17b3432/${file}`, import.meta.url), "utf8");
const RELEASED: Surface = JSON.parse(readRecord("surface.json"));

it("the surface of 0.5.0 lacks only what was deliberately removed", { tags: ["core"] }, () => {
	const lost = losses(RELEASED, surface());
	expect(lost.filter((loss) => !REMOVALS.some((removal) => removal.test(loss)))).toEqual([]);
	expect(REMOVALS.filter((removal) => !lost.some((loss) => removal.test(loss)))).toEqual([]);
});

describe("the comparison of surfaces", () => {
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
	])("finds that %s", (loss, change) => {
		const now = structuredClone(RELEASED);
		change(now);
		expect(losses(RELEASED, now)).toContain(loss);
	});

	it("finds that the method train.plan is gone", () => {
		const { "train.plan": _, ...methods } = RELEASED.methods;
		expect(losses(RELEASED, { ...RELEASED, methods })).toEqual(["train.plan is gone"]);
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
	])("finds that %s is gone", (name) => {
		const without = (names: readonly string[]) => names.filter((other) => other !== name);
		const now = { sdkNames: without(RELEASED.sdkNames), sdkSignatures: without(RELEASED.sdkSignatures) };
		expect(losses(RELEASED, { ...RELEASED, ...now })).toEqual([`${name} is gone`]);
	});
});

describe("the example files of 0.5.0", () => {
	const examples: Example[] = parse(readRecord("examples.yaml"));
	const jobs = examples.filter(({ specificationHash }) => specificationHash !== undefined);

	it.each(examples)("$from is a valid $kind", ({ kind, text }) => {
		expect(writtenFiles[kind].safeParse(parse(text)).error).toBeUndefined();
	});

	it.each(jobs)("$from is planned, and keeps its hash", ({ from, kind, text, specificationHash: hash }) => {
		expect(toHex(specificationHash(resolveSpecification(checkSignedJob(parse(text)))))).toBe(hash);
		if (/^ +cohortSize:/m.test(text)) {
			expect(() => parseAnyJob(text, from)).toThrow(/aggregation.cohortSize is no longer supported/);
			return;
		}
		const spec = resolveSpecification(parseAnyJob(text, from));
		const isForTwo = ["psi job", "encrypted regression job"].includes(kind) || /protocol: garbled/.test(text);
		const plan = planJob(spec, isForTwo ? TWO_PARTIES : TEN_PARTIES);
		expect(plan.rounds).toBeGreaterThan(0);
	});
});

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { columnBlocks } from "#node/cli/jobs/requestColumns.ts";
import { columnMeanings } from "#node/inbox/columnMeanings.ts";
import { namesText, settingsText } from "#node/inbox/facts.ts";
import { type JobCircumstances, jobRequest } from "#node/inbox/jobRequests.ts";
import { columnsRead } from "#node/jobs/admission/readColumns.ts";
import { parseAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { catalog } from "#src/data/catalog.ts";
import { withDescriptions } from "#src/data/features/descriptions.ts";

const EXAMPLES = join(import.meta.dirname, "../../../configs/jobs");
const description = { ...catalog.get("breast-cancer")!.description, key: "patient" };
const columns = ["radius_mean", "area_mean", "concavity_mean", "cholesterol", "months", "outcome", "arm"];
const own = { description, columns };

function example(file: string) {
	const spec = parseAnyJob(readFileSync(join(EXAMPLES, file), "utf8"), file);
	// A cohort needs the named columns of its built-in dataset.
	return resolveSpecification(spec, "where" in spec.data ? undefined : description);
}

function requestFor(
	spec: ReturnType<typeof example>,
	around: Partial<JobCircumstances> = {},
	awaitsAgreement = false,
) {
	const proposal = { submitter: "b", createdAt: "2026-01-01T00:00:00Z" };
	const request = jobRequest(
		{ jobId: "1234", self: "a", spec, proposal, awaitsAgreement },
		{
			detail: { participants: [], spec: {} },
			self: "a",
			nameOf: (peer) => `Clinic ${peer}`,
			own,
			statement: {},
			today: "2026-01-02",
			...around,
		},
	);
	return { ...request, facts: Object.fromEntries(request.facts.map(({ name, text }) => [name, text])) };
}

describe("the columns that a job reads here", () => {
	it.each([
		["mpc-mean", ["diagnosis", "radius_mean"]],
		["encrypted-mean", ["diagnosis", "radius_mean"]],
		["garbled-largest-site", ["area_mean"]],
		["mpc-survival", ["months", "outcome", "arm"]],
		["mpc-linear-regression", ["radius_mean", "concavity_mean"]],
		["mpc-joined-correlation", ["patient", "cholesterol"]],
		["mpc-logistic-regression", ["diagnosis", "radius_mean"]],
		["mpc-perceptron", ["diagnosis", ...columns]],
		["mpc-scoring", ["diagnosis", ...columns]],
		["breast-cancer-vertical", ["patient", "diagnosis", ...columns]],
		["breast-cancer-encrypted", ["patient", "diagnosis", ...columns]],
		["psi", ["patient"]],
	])("of %s", (name, expected) => {
		expect(columnsRead(example(`${name}.yaml`), own)).toEqual(expected);
	});
});

describe("the meanings of a request's columns", () => {
	const spec = example("trial-cohort.yaml");
	const trial = {
		description: catalog.get("simulated-trial")!.description,
		columns: ["arm", "age", "months"],
		columnDescriptions: [
			{ column: "age", text: "Age at entry" },
			{ column: "outcome", text: "Vital status" },
		],
	};
	const printed = (request: Parameters<typeof columnBlocks>[0], isFull = false) =>
		columnBlocks(request, { colors: { bold: String } } as never, isFull).join("\n");

	it("are this node's own, whatever the job's schema says", () => {
		const forged = ["age", "arm"].map((column) => ({ column, text: "Shoe size" }));
		const data = { ...spec.data, description: withDescriptions(spec.data.description!, forged) };
		const text = printed(requestFor({ ...spec, data } as typeof spec, { own: trial }));
		expect(text).toMatch(/^outcome +one of .*died.* Vital status$/m);
		expect(text).toMatch(/^age +a number +Age at entry$/m);
		expect(text).toMatch(/^arm .* not described$/m);
		expect(text).toContain(`"died_within_year" = "outcome = 'died' and months < 12"`);
		expect(text).not.toContain("Shoe");
	});

	it("call a cluster's label by its name", () => {
		const [ward] = columnMeanings(["ward"], { description: { ...trial.description, clusters: ["ward"] } });
		expect(ward?.holds).toContain("cluster");
	});

	it("call a number with `codes` a number", () => {
		const { features } = trial.description;
		const columns = ("columns" in features ? features.columns : []).map((one) => ({ ...one, codes: true }));
		const description = {
			...trial.description,
			features: { ...features, columns },
		} as typeof trial.description;
		expect(columnMeanings(["age"], { description })[0]?.holds).toBe("a number");
	});

	it("are absent if the dataset is not registered", () => {
		expect(requestFor(spec, { own: undefined }).columns).toBeUndefined();
	});

	it("keep a derived column inside its quotes", () => {
		expect(printed({ derivedColumns: [{ name: 'a" = "b', expression: "1\n\u009b" }] }).trim()).toBe(
			String.raw`Derived by the requester: "a\" = \"b" = "1\n?"`,
		);
	});

	it("are cut after twelve, unless the request is shown in full", () => {
		const wide = (length: number) => ({
			columns: Array.from({ length }, (_, at) => ({ name: `c${at + 1}`, holds: "a date", description: "x" })),
		});
		expect(printed(wide(12))).not.toContain("--full");
		expect(printed(wide(13))).toMatch(/c12 .*\n--full lists all 13 columns/);
		expect(printed(wide(13), true)).toContain("c13");
	});
});

describe("a job as a request", () => {
	it("is in words for every example, and warns of those without noise", () => {
		for (const file of readdirSync(EXAMPLES).filter((name) => name.endsWith(".yaml"))) {
			const { facts, warnings } = requestFor(example(file));
			expect(Object.keys(facts), file).toEqual(expect.arrayContaining(["Purpose", "Columns", "Computes"]));
			expect(JSON.stringify(facts), file).not.toMatch(/undefined|\[object/);
			expect(warnings.join().includes("No noise"), file).toBe(
				facts.Privacy === "exact, no differential privacy",
			);
		}
	});

	it("states a cohort and its columns, and the registered columns that they read", () => {
		const trial = {
			description: catalog.get("simulated-trial")!.description,
			columns: ["arm", "age", "months"],
		};
		expect(requestFor(example("trial-cohort.yaml"), { own: trial }).facts).toMatchObject({
			Columns: "outcome, arm, age, months",
			Cohort: expect.stringMatching(
				/^rows where age >= 50 and .*, except those in which the label died_within_year is null/,
			),
			"Derived died_within_year": "outcome = 'died' and months < 12",
			Label: "died_within_year",
			Features: "arm, age, treated_age",
		});
	});

	it("states the bound on a person's rows", () => {
		const job = parseAnyJob(readFileSync(join(EXAMPLES, "mpc-mean.yaml"), "utf8"), "mpc-mean.yaml");
		const privacy = {
			mechanism: "distributed_gaussian",
			epsilon: 1,
			delta: 1e-6,
			unit: "person",
			rowsPerPerson: 3,
		};
		const perPerson = parseAnyJob(JSON.stringify({ ...job, privacy }), "mpc-mean.yaml");
		const { facts } = requestFor(resolveSpecification(perPerson, { ...description, person: "patient" }));
		expect(facts["Rows per person"]).toBe("at most 3");
		expect(requestFor(example("mpc-mean.yaml")).facts).not.toHaveProperty("Rows per person");
	});

	it("names who brings records and who learns, and no columns where ours stay out", () => {
		const spec = example("mpc-sum.yaml");
		const ofOthers = { ...spec, data: { ...spec.data, from: ["b", "c"] }, results: { to: ["b"] } };
		const { facts } = requestFor(ofOthers);
		expect(facts).toMatchObject({ "Records from": "Clinic b, Clinic c", "Result goes to": "Clinic b" });
		expect(facts.Columns).toBeUndefined();
	});

	it("names a recipient without records among those who get the result", () => {
		const spec = example("query-example.yaml");
		expect(requestFor(spec).facts["Result goes to"]).toBe("all participants");
		expect(requestFor({ ...spec, recipient: "b" }).facts["Result goes to"]).toBe(
			"all participants, and Clinic b (a recipient without records)",
		);
	});

	it("does not name the publisher of a list as a recipient", () => {
		const spec = example("psi.yaml");
		const recipients = (data: object) =>
			requestFor({ ...spec, data: { ...spec.data, ...data } }).facts["Result goes to"];
		expect(recipients({ publishedBy: "a", from: ["a", "b"] })).toBe("Clinic b");
		expect(recipients({ publishedBy: "a" })).toBe("the organization that queries the list");
	});

	it("warns of a data set that is kept beyond its time", () => {
		const warnings = (retainUntil: string) =>
			requestFor(example("mpc-mean.yaml"), { statement: { retainUntil } }).warnings;
		expect(warnings("2026-01-02")).toEqual([]);
		expect(warnings("2026-01-01")).toEqual([expect.stringContaining("until 2026-01-01")]);
	});

	it("says why a job that has begun needs people again", () => {
		expect(
			requestFor(
				example("mpc-mean.yaml"),
				{ detail: { participants: [], spec: {}, reason: "a sum was lost" } },
				true,
			),
		).toMatchObject({
			kind: "continuation",
			warnings: ["a sum was lost"],
		});
	});

	it("folds numbered columns, but not across a gap", () => {
		expect(namesText(["age", "p8", "p9", "p10", "p11", "p13", "p14"])).toBe("age, p8 to p11, p13, p14");
	});

	it("says where it cuts a long list", () => {
		expect(settingsText({ cellEdges: Array(500).fill(1) })).toMatch(
			/^cell edges \[(1, ){11}1 and 488 more\]$/,
		);
	});
});

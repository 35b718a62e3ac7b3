/** Each test makes a mistake in naming or applying a model, follows the remedy in the error, and checks that it works. */
import { truncate } from "node:fs/promises";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { detailOf } from "#node/data/datasetViews.ts";
import { applyFit } from "#node/models/fits/fitUses.ts";
import { StudyFits } from "#node/models/fits/studyFits.ts";
import { chooseInputFormats } from "#node/models/inputFormats.ts";
import { withCheckedRows } from "#node/models/predictionFiles/rowsFile.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { detailOfStudy } from "../../src/techniques/study/presentation/jobDetail.ts";
import { finishedStudy } from "../../src/techniques/study/presentation/studies.ts";
import { Site } from "../data/deliveries/site.ts";
import { provoke } from "../provokedError.ts";

const SLOW = { tags: ["slow"] };

describe("a study's fit", SLOW, () => {
	const IDS = ["abcd0".padEnd(32, "0"), "abcd1".padEnd(32, "1")];

	/** Both studies have the same name. */
	function openFits(): StudyFits {
		const study = finishedStudy([{ kind: "glm", family: "binomial", formula: "cens ~ age + horTh" }]);
		const details = IDS.map((id) => ({ ...detailOfStudy(study), id }));
		const show = async ({ job }: { job: string }) => details.find(({ id }) => id === job)!;
		const jobs = { list: async () => details, show, specOf: async () => study.job };
		return new StudyFits({ findMembership: () => ({ organization: "site-0", federation: "trial" }), jobs });
	}

	it("is found by a longer prefix", async () => {
		const fits = openFits();
		await provoke("model.not_found", () => fits.find("abcd"));
		expect(await fits.find("abcd1")).toMatchObject({ detail: { id: IDS[1] } });
	});

	it("is found by the ID that the list of jobs shows, if its name is ambiguous", async () => {
		const fits = openFits();
		(await provoke("model.not_found", () => fits.find("hormone-therapy"))).findCommand("job ls");
		expect(await fits.find(IDS[1]!.slice(0, 12))).toMatchObject({ detail: { id: IDS[1] } });
	});

	it("predicts ages in days only with accept", async () => {
		const fit = (await openFits().find("abcd0"))!;
		const rows = [50, 60].map((years) => ({ age: 365 * years, horTh: "yes" }));
		const message = await provoke("data.unlikely_values", () => applyFit(fit, { job: fit.id, rows }));
		expect(applyFit(fit, { job: fit.id, rows, [message.find("accept")]: true }).outputs).toHaveLength(2);
		expect(applyFit(fit, { job: fit.id, rows: rows.slice(1) }).inputWarning).toContain('1 of 1 in "age"');
	});

	it("predicts without an incomplete row, or with allowMissing", async () => {
		const fit = (await openFits().find("abcd0"))!;
		const rows = [
			{ age: 50, horTh: "yes" },
			{ age: 60, horTh: null },
		];
		const message = await provoke("model.bad_input", () => applyFit(fit, { job: fit.id, rows }));
		const complete = rows.toSpliced(Number(message.match(/\d+/)) - 1, 1);
		expect(applyFit(fit, { job: fit.id, rows: complete }).outputs).toHaveLength(1);
		expect(applyFit(fit, { job: fit.id, rows, [message.find("allowMissing")]: true }).outputs).toEqual([
			expect.any(Array),
			[],
		]);
	});
});

describe("a file for predictions", SLOW, () => {
	const columns = { weight: { kind: "number", bounds: [0, 1000] } };
	const description = { name: "weights", label: { kind: "none" }, features: { scale: "unit", columns } };
	const schema = datasetSchemaShape.parse(description);
	const site = new Site();
	beforeAll(() => site.start());
	afterAll(() => site.end());

	const countRows = (path: string, maxRows?: number) =>
		withCheckedRows(
			{ path, name: path, folder: site.root, ...(maxRows && { maxRows }) },
			schema,
			{},
			async ({ count }) => count,
		);

	it("is read with a mapping or with none, if that of the dataset is the operator's", async () => {
		const pounds = { weight: { factor: 0.4536 } };
		await site.add("weights", {
			path: await site.write("lb.csv", "weight\n150\n180\n"),
			description,
			mapping: pounds,
		});
		const dataset = detailOf(site.datasets.require("weights"), { jobs: [], isForOperator: false });
		const choose = (mapping?: typeof pounds | false) =>
			chooseInputFormats({ schema, dataset }, { path: site.path("new.csv"), stated: {}, mapping }, () => {})
				.mapping;

		const message = await provoke("usage.invalid", choose);
		for (const flag of ["--mapping", "--no-mapping"]) message.find(flag);
		expect([choose(pounds), choose(false)]).toEqual([pounds, undefined]);
	});

	it("is read as JSON Lines or CSV in place of a large JSON array", async () => {
		const array = await site.write("rows.json", "[[60], [70]]");
		await truncate(array, 2 ** 28 + 1);
		await provoke("usage.file_too_large", () => countRows(array));
		expect(await countRows(await site.write("rows.jsonl", '{ "weight": 60 }\n{ "weight": 70 }\n'))).toBe(2);
		expect(await countRows(await site.write("rows.csv", "weight\n60\n70\n"))).toBe(2);
	});

	it("is read in parts of as many rows as the limit", async () => {
		const write = (rows: number) => site.write(`${rows}.csv`, `weight\n${"60\n".repeat(rows)}`);
		const message = await provoke("usage.file_too_large", async () => countRows(await write(150), 100));
		const limit = Number(message.match(/(?<= )\d+(?= )/));
		expect(await countRows(await write(limit), 100)).toBe(100);
		expect(await countRows(await write(150 - limit), 100)).toBe(50);
	});
});

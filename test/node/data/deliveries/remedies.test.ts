/** Each test makes a mistake in replacing or extending a dataset, follows the remedy in the error, and checks that it works. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { dataUsed } from "#node/data/auditEntries.ts";
import { requirePinnedData } from "#node/jobs/tasks/pinnedData.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { provoke } from "../../provokedError.ts";
import { Site } from "./site.ts";
import { numbers, PLAIN, VISITS, visits } from "./visits.ts";

describe("a dataset", { tags: ["slow"] }, () => {
	const site = new Site();
	beforeAll(() => site.start());
	afterAll(() => site.end());

	async function add(name: string, first: number, description: object = VISITS): Promise<string> {
		const path = await site.write(`${first}.csv`, visits(numbers(first)));
		await site.add(name, { path, description });
		return path;
	}

	it("that was replaced serves a new job, and the earlier job once the original is back", async () => {
		const contribute = (job: string) => requirePinnedData(site.store, job, site.datasets.require("ward"));
		const replace = async (first: number) => {
			await site.datasets.remove({ name: "ward" });
			await add("ward", first);
		};
		await add("ward", 0);
		await contribute("earlier");
		await replace(100);
		await provoke("data.changed", () => contribute("earlier"));

		await expect(contribute("new")).resolves.toBeUndefined();
		await replace(0);
		await expect(contribute("earlier")).resolves.toBeUndefined();
	});

	it("whose file was corrected can be read again, like the others that were registered from it", async () => {
		const path = await add("first", 5000);
		await site.add("second", { path, description: VISITS });
		await add("unrelated", 6000);
		await site.write("5000.csv", visits(numbers(5000).slice(1)));
		const replace = { first: 1, last: 1 };

		const error = await provoke("data.changed", () => site.datasets.requireUnchanged("first"));
		error.find("althing data extend first FILE --replace 1");
		const { warnings } = await site.extend("first", { path, replace });
		await expect(site.datasets.requireUnchanged("first")).resolves.toBeUndefined();
		expect(warnings.filter((warning) => warning.includes("was not corrected"))).toEqual([
			expect.stringContaining("`althing data extend second FILE --replace 1`"),
		]);

		expect((await site.extend("second", { path, replace })).warnings.join()).not.toContain(
			"was not corrected",
		);
		await expect(site.datasets.requireUnchanged("second")).resolves.toBeUndefined();
	});

	it("in a folder keeps its other files when one is corrected", async () => {
		for (const first of [7000, 8000]) await site.write(`exports/${first}.csv`, visits(numbers(first)));
		await site.add("exports");
		await site.write("exports/7000.csv", visits(numbers(7000).slice(1)));

		const error = await provoke("data.changed", () => site.datasets.requireUnchanged("exports"));
		error.find("althing data extend exports FOLDER --replace 1");
		const replace = { first: 1, last: 1 };
		expect(await site.extend("exports", { path: site.path("exports"), replace })).toMatchObject({
			rows: 199,
		});
	});

	it("with a person column takes records that were validated under a budget of persons", async () => {
		const byPerson = { ...PLAIN, person: "id" };
		await add("rows", 1000);
		await add("persons", 2000, byPerson);
		const path = await add("spring", 3000, byPerson);
		site.validations.set("spring", [{ id: "validation", isExact: false }]);
		await site.store.audit.append(dataUsed(site.datasets.require("spring"), "job", { job: "validation" }));
		const costs = [{ partition: "train" as const, event: gaussian(12), extraDelta: 0 }];
		await site.budgets.chargeForGood("spring", "validation", "test", costs, {
			person: { sitesPerPerson: 1 },
		});
		await site.datasets.remove({ name: "spring" });

		(await provoke("budget.unit", () => site.extend("rows", { path }))).find("spring");
		await site.extend("persons", { path });
		expect(site.budgets.ledger.totals.spent("persons").epsilon).toBeGreaterThan(0);
	});
});

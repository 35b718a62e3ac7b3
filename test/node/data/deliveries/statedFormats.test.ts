/** No delivery changes its date order or its quoting in silence. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { fileFormatsText } from "#node/cli/data/formatsText.ts";
import { textFormatsOf } from "#node/data/sources/location.ts";
import { Site } from "./site.ts";

let site: Site;
beforeEach(async () => {
	site = new Site();
	await site.start();
});
afterEach(() => site.end());

const columns = {
	seen: { kind: "date", bounds: ["2020-01-01", "2020-12-31"] },
	x: { kind: "number", bounds: [0, 1000] },
};
const description = {
	name: "visits",
	label: { kind: "none" },
	features: { scale: "unit", columns },
	ignore: ["id"],
};

/** With at most 12 days, the dates read in both orders. */
function table(first: number, days = 12) {
	const line = (i: number) =>
		`p${first + i},${1 + (i % days)}.${1 + (i % 5)}.2020,${((first + i) * 37) % 997}\n`;
	return `id,seen,x\n${Array.from({ length: 100 }, (_, i) => line(i)).join("")}`;
}
const locations = () => site.datasets.require("visits").deliveries!.map(({ location }) => location);
const orders = () =>
	locations().map(({ formats }) => formats!.find(({ column }) => column === "seen")!.dateFormat);

describe("a stated date order", { tags: "slow" }, () => {
	const second = { first: 2, last: 2 };
	let path: string;
	beforeEach(async () => {
		await site.write("visits/jan.csv", table(0, 28));
		await site.add("visits", { description });
		path = await site.write("visits/feb.csv", table(1000));
		await site.extend("visits", { path, dateFormat: "mdy" });
	});

	it("stays if its file is named and read again", async () => {
		await site.extend("visits", { path, replace: second });
		expect(orders()).toEqual(["dmy", "mdy"]);
	});

	it("stays if deliveries with other codes are merged", async () => {
		await site.write("visits/mar.csv", table(2000));
		await site.extend("visits", { dateFormat: "mdy", missingValues: ["-99"] });
		await site.extend("visits", { replace: { first: 2, last: 3 } });
		expect(orders()).toEqual(["dmy", "mdy"]);
	});

	it("is inherited by a corrected file", async () => {
		await site.write("visits/feb.csv", table(1001));
		await site.extend("visits", { replace: second });
		expect(orders()).toEqual(["dmy", "mdy"]);
	});

	it("is asked for once deliveries differ", async () => {
		await site.write("visits/mar.csv", table(2000));
		await expect(site.extend("visits", {})).rejects.toThrow("--date-format");
	});

	it("is not merged with another", async () => {
		await expect(site.extend("visits", { replace: { first: 1, last: 2 } })).rejects.toThrow(
			'column "seen" in different formats',
		);
		const merged = await site.write("all.csv", table(0, 28) + table(1000).replace(/^.*\n/, ""));
		await expect(site.extend("visits", { path: merged, replace: { first: 1, last: 2 } })).rejects.toThrow(
			"--date-format",
		);
	});
});

it("keeps the dataset's literal quotes beside a delivery's own --layout", { tags: "slow" }, async () => {
	const tsv = (first: number, end = "") =>
		table(first, 28)
			.replaceAll(",", "\t")
			.replace(/^p(\d+)(.*)$/gm, `"p$1"$2${end}`);
	await site.add("visits", {
		path: await site.write("jan.tsv", tsv(0)),
		description,
		layout: ["literal-quotes"],
	});
	await site.extend("visits", {
		path: await site.write("feb.tsv", tsv(1000, "\t")),
		layout: ["trailing-separator"],
	});
	expect(locations().map((one) => textFormatsOf(one)[0]!.literalQuotes)).toEqual([true, true]);
});

it("warns of a point after decimal commas in a text, but not in JSON", { tags: "slow" }, async () => {
	const rows = (first: number) =>
		Array.from({ length: 50 }, (_, i) => ({ id: `p${first + i}`, seen: "2020-03-04", x: first + i + 0.5 }));
	const text = (first: number, mark: string) =>
		["id;seen;x", ...rows(first).map((row) => Object.values(row).join(";").replace(".", mark))].join("\n");
	await site.add("visits", { path: await site.write("1.csv", text(0, ",")), description });
	const json = await site.extend("visits", { path: await site.write("2.json", JSON.stringify(rows(100))) });
	await site.extend("visits", { path: await site.write("3.csv", text(200, ",")) });
	const csv = await site.extend("visits", { path: await site.write("4.csv", text(300, ".")) });
	expect([json.warnings, csv.warnings]).toEqual([
		[],
		[expect.stringContaining("unlike in earlier deliveries")],
	]);
});

it("does not warn of the usual decimal mark after one stray delivery", { tags: "slow" }, async () => {
	const write = (id: string, x: string) => site.write(`${id}.csv`, `id,seen,x\n${id},2020-03-04,${x}\n`);
	const extend = async (id: string, x: string) =>
		(await site.extend("visits", { path: await write(id, x) })).warnings.join();
	await site.add("visits", { path: await write("a", "70.5"), description });
	expect(await extend("b", '"68,5"')).toContain("a decimal comma, unlike in earlier deliveries");
	expect(await extend("c", "71.5")).not.toContain("unlike");
});

describe("a stored format", { tags: "slow" }, () => {
	const tsv = (first: number, note: string) =>
		table(first, 28)
			.replaceAll(",", "\t")
			.replace(`p${first + 3}\t`, `${note}\t`);

	it("is shown to the operator, and gives its literal quotes to a delivery", async () => {
		const path = await site.write("jan.tsv", tsv(0, '"p3'));
		const { fileFormats } = await site.datasets.add({
			name: "visits",
			path,
			description,
			layout: ["literal-quotes"],
		});
		await site.extend("visits", { path: await site.write("feb.tsv", tsv(1000, '"p"')) });

		expect(fileFormats).toEqual([
			{ encoding: "utf-8", separator: "\t", headerLine: 1, layout: ["literal-quotes"] },
		]);
		expect(fileFormatsText(fileFormats!)).toBe(
			"File format: UTF-8, separated by tabs, header in line 1, quotes are ordinary characters.",
		);
		expect(locations().map((one) => textFormatsOf(one)[0]!.literalQuotes)).toEqual([true, true]);
	});

	it("is inherited by a repeated registration, unless a flag replaces it", async () => {
		const path = await site.write("jan.csv", table(0));
		const orderOf = async (name: string, stated = {}) =>
			(await site.datasets.add({ name, path, description, ...stated })).formats![0]!.dateFormat;

		expect(await orderOf("visits", { dateFormat: "mdy" })).toBe("mdy");
		await site.datasets.remove({ name: "visits" });
		expect(await orderOf("again")).toBe("mdy");
		expect(await orderOf("other", { dateFormat: "dmy" })).toBe("dmy");
	});
});

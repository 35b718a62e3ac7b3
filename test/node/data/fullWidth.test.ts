import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { recordsIn, surveyed, unread } from "./reading.ts";

const columns = {
	dose: { kind: "number", bounds: [-100, 100] },
	seen: { kind: "date", bounds: ["2010-01-01", "2030-01-01"] },
};
const schema = datasetSchemaShape.parse({
	name: "visits",
	label: { kind: "none" },
	features: { scale: "unit", columns },
});

async function fileOf(text: string) {
	const folder = await mkdtemp(join(tmpdir(), "althing-wide-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	await writeFile(join(folder, "visits.csv"), `dose,seen\n${text}\n`);
	return unread(join(folder, "visits.csv"));
}

it("reads full-width numbers and dates as their ASCII forms", async () => {
	const wide = await fileOf("１２,２０２０／０４／０３\n－１．５,2021-01-02\n7,２０２２-１２-３１");
	const narrow = await fileOf("12,2020/04/03\n-1.5,2021-01-02\n7,2022-12-31");
	expect(await recordsIn(wide, schema)).toEqual(await recordsIn(narrow, schema));
});

it("refuses a full-width date whose order is open", async () => {
	const file = await fileOf("1,０３／０４／２０２０\n2,０５／０４／２０２０");
	await expect(surveyed(file, schema)).rejects.toMatchObject({ code: "data.ambiguous_dates" });
});

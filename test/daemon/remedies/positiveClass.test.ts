/** The warning about a label whose event sorts first, and its remedy. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { Fleet } from "../fleet.ts";
import { Message } from "./message.ts";
import { generatePatients, openWithPatients } from "./patients.ts";

const TIMEOUT = { timeout: 300_000 };
const WARNING = "The positive class";

let fleet: Fleet;
beforeAll(async () => {
	fleet = await Fleet.start(1);
});
afterAll(() => fleet?.end());

/** Opens a shell with `$NAME.csv`, in which the oldest sixth of the patients has the class `rare`. */
function openWithOutcomes(rare: string, common: string) {
	const shell = openWithPatients(fleet.nodes);
	const rows = generatePatients(1500)
		.trim()
		.split("\n")
		.slice(1)
		.map((row) => row.split(",").slice(0, 2))
		.map(([age, sex]) => `${age},${sex},${Number(age) >= 80 ? rare : common}`);
	shell.write(`${shell.variables.NAME}.csv`, `age,sex,daily life\n${rows.join("\n")}\n`);
	shell.write("new.csv", "age,sex\n35,F\n88,F\n");
	return shell;
}

const train = (flags: string) => `althing train "$NAME.csv" ${flags}`;

it.each([
	["a rare first class", "--exact"],
	["a class that is listed last", `--epsilon 4 --categories "daily life=normal,can't walk"`],
])("makes %s the positive one", TIMEOUT, async (_, flags) => {
	const shell = openWithOutcomes("can't walk", "normal");
	const line = train(`${flags} --label "daily life"`);
	const message = new Message(line, await shell.run(line));

	const remedy = message.match(/--derive .* --label \w+/);
	const { job } = JSON.parse(
		await shell.run(`${train(`${flags} ${remedy}`)} --force --json 2> warnings.txt`),
	);

	expect(shell.read("warnings.txt")).not.toContain(WARNING);
	const predicted = await shell.run(
		`althing model predict ${job} new.csv --csv --threshold 0.2 2> notes.txt`,
	);
	const isFlagged = predicted
		.trim()
		.split(/\r?\n/)
		.slice(1)
		.map((row) => row.at(-1));
	expect(isFlagged).toEqual(["0", "1"]);
});

it.each([
	["relapsed", "cured"],
	["no", "yes"],
])("does not warn of a rare %s beside %s", TIMEOUT, async (rare, common) => {
	const shell = openWithOutcomes(rare, common);

	expect(await shell.run(train(`--exact --label "daily life"`))).not.toContain(WARNING);
});

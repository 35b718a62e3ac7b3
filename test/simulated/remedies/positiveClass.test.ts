/** The event of a label with two classes, and the question about one that is unclear. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { Fleet } from "../../daemon/fleet.ts";
import { Message } from "../../daemon/remedies/message.ts";
import { generatePatients, openWithPatients } from "../../daemon/remedies/patients.ts";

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

async function flagPatients(shell: ReturnType<typeof openWithOutcomes>, line: string) {
	const { job } = JSON.parse(await shell.run(`${line} --json 2> warnings.txt`));
	const predicted = await shell.run(
		`althing model predict ${job} new.csv --csv --threshold 0.2 2> notes.txt`,
	);
	const [header, ...rows] = predicted.trim().split(/\r?\n/);
	return [header!.split(",").at(-1), ...rows.map((row) => row.at(-1))];
}

it.each(["--exact", "--epsilon 4"])("asks for an unclear event with %s", async (flags) => {
	const shell = openWithOutcomes("can't walk", "normal");
	const line = train(`${flags} --label "daily life"`);
	const message = new Message(line, (await shell.attempt(line)).text);

	const remedy = message.match(/--event .*?(?= or --event)/);

	expect(await flagPatients(shell, `${line} ${remedy}`)).toEqual(["can't walk >= 0.2", "0", "1"]);
});

it("takes death for the event, although it sorts first", async () => {
	const shell = openWithOutcomes("died", "survived");

	expect(await flagPatients(shell, train(`--exact --label "daily life"`))).toEqual(["died >= 0.2", "0", "1"]);
});

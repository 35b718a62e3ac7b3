/** Mistakes in evaluating and using a model. The cases share the federation's model `risk` and the study `fitted`. */
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import type { Fleet, FleetNode } from "../../daemon/fleet.ts";
import type { Message } from "../../daemon/remedies/message.ts";
import { generatePatients, openWithPatients } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import { althing } from "../../daemon/visits.ts";
import { shortenTrainings } from "../shortTrainings.ts";
import { startMembers } from "./members.ts";

/** Enough for noisy metrics on the test sets. */
const PATIENTS_PER_MEMBER = 4000;
const EVALUATE = "althing model evaluate risk";
const ON_FILE = `${EVALUATE} --data patients.csv`;
const RENAME_AGE = "sed -i 1s/age/Alter/ patients.csv";
const atOthers = (line: string) => `${line} --data-dir "$SECOND"; ${line} --data-dir "$THIRD"`;
const MAP_AGE = "echo 'age: Alter' > mapping.yaml";

/** A model's schema cannot be edited, so the message must not name its key `ignore`. */
function mapAge(message: Message): Step[] {
	expect(message.text).not.toContain("`ignore`");
	return [MAP_AGE, message.addFlag("--mapping", "mapping.yaml")];
}

/** An exact validation needs a person's approval at each other member. */
function awaitRequests(): Promise<string[]> {
	const findRequest = async (node: FleetNode) =>
		(await node.call("inbox.list", {})).requests.find(({ kind }) => kind === "job")?.id;
	return Promise.all(fleet.nodes.slice(1).map((node) => node.until("a request", () => findRequest(node))));
}

function runWithApprovals(line: string): Step {
	return async (shell) => {
		const approve = async () => {
			const [job] = await awaitRequests();
			await shell.run(atOthers(`althing job approve ${job}`));
		};
		await Promise.all([shell.run(line), approve()]);
	};
}

const CASES: readonly Case[] = [
	{
		name: "no model",
		mistake: "althing model evaluate --data patients.csv --outcome died",
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--score-column", "age")],
	},
	{
		name: "a misspelled model",
		mistake: "althing model evaluate rsik",
		code: "model.not_found",
		remedy: (message) => [`${message.findCommand("model ls")} | grep risk`, EVALUATE],
	},
	{
		name: "a misspelled file",
		mistake: `${EVALUATE} --data patiens.csv`,
		code: "data.not_found",
		remedy: (message) => [message.findCommand("data ls"), message.addFlag("--data", "patients.csv")],
	},
	{
		name: "a file on standard input",
		mistake: `${EVALUATE} --data -`,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--data", "patients.csv")],
	},
	{
		name: "a file that lacks a column, then a mapping",
		before: [RENAME_AGE],
		mistake: ON_FILE,
		code: "data.wrong_columns",
		remedy: mapAge,
	},
	{
		name: "a file that lacks a column, then a new header",
		before: [RENAME_AGE],
		mistake: ON_FILE,
		code: "data.wrong_columns",
		remedy: (message) => [`sed -i 1s/Alter/${message.find("age")}/ patients.csv`, message.line],
	},
	{
		name: "predicting for a file that lacks a column",
		before: [RENAME_AGE],
		mistake: "althing model predict risk patients.csv",
		code: "data.wrong_columns",
		remedy: mapAge,
	},
	{
		name: "a mapping for a registered dataset",
		before: [MAP_AGE],
		mistake: `${EVALUATE} --data patients --mapping mapping.yaml`,
		code: "usage.invalid",
		remedy: (message) => [message.removeFlag("--mapping")],
	},
	{
		name: "subgroups by a number",
		mistake: `${ON_FILE} --by age`,
		code: "evaluation.bad_groups",
		remedy: (message) => [message.addFlag("--by", `${message.match(/(?<=--by )age:/)}30,60,90`)],
	},
	{
		name: "subgroups by a misspelled column",
		mistake: `${ON_FILE} --by wrd`,
		code: "data.wrong_columns",
		remedy: (message) => [message.addFlag("--by", "ward")],
	},
	{
		name: "--against own on a file",
		mistake: `${ON_FILE} --against own`,
		code: "rpc.invalid_params",
		remedy: (message) => [
			(shell) => shell.write("own.csv", generatePatients()),
			`${message.findCommand("train", { FILE: "own.csv" })} --label died --schema schema.yaml --json > trained.json`,
			(shell) => shell.run(message.addFlag("--against", JSON.parse(shell.read("trained.json")).job)),
		],
	},
	{
		name: "horizons for a classifier",
		mistake: `${ON_FILE} --horizons 30`,
		code: "model.bad_horizon",
		remedy: () => [ON_FILE],
	},
	{
		name: "scores without records",
		mistake: "althing model evaluate --score-column age --outcome died",
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--data", "patients.csv")],
	},
	{
		name: "scores without an outcome",
		mistake: "althing model evaluate --score-column age --data patients.csv",
		code: "rpc.invalid_params",
		remedy: (message) => [message.addFlag("--outcome", "died")],
	},
	{
		name: "a report in an unknown format",
		mistake: `${ON_FILE} --out report.txt`,
		code: "usage.unknown_format",
		remedy: (message) => {
			expect(message.text).not.toContain("--format");
			return [message.correct(".txt", ".html")];
		},
		check: "test -s report.html",
	},
	{
		name: "an existing report, then --force",
		before: ["touch report.html"],
		mistake: `${ON_FILE} --out report.html`,
		code: "usage.file_exists",
		remedy: (message) => [message.addFlag("--force")],
		check: "test -s report.html",
	},
	{
		name: "an existing export, then another folder",
		before: ["althing model export risk --output first"],
		mistake: "althing model export risk --output first",
		code: "model.file_exists",
		remedy: (message) => [message.addFlag("--output", "second")],
		check: "test -s second/model.onnx",
	},
	{
		name: "a study's fit in another format",
		mistake: "althing model export fitted --output model --format tfjs",
		code: "model.wrong_format",
		remedy: (message) => [message.correct("tfjs", "onnx")],
		check: "test -s model/model.onnx",
	},
	{
		name: "--exact without --federation",
		mistake: `${EVALUATE} --exact`,
		code: "usage.invalid",
		remedy: (message) => [runWithApprovals(message.addFlag("--federation"))],
	},
	{
		name: "--epsilon without --federation",
		mistake: `${EVALUATE} --epsilon 2`,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--federation")],
	},
	{
		name: "--federation with neither --exact nor --epsilon",
		mistake: `${EVALUATE} --federation`,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--epsilon", "2")],
	},
	{
		name: "validating on the training records",
		mistake: `${EVALUATE} --federation --exact --all-records`,
		code: "usage.invalid",
		remedy: (message) => [runWithApprovals(message.removeFlag("--all-records"))],
	},
	{
		name: "a job that the other members have not approved",
		before: [
			(shell) => void shell.start(`${EVALUATE} --federation --exact`),
			async (shell) => shell.write("job", (await awaitRequests())[0]!),
		],
		mistake: 'althing job watch "$(cat job)" --timeout 1',
		code: "job.watch_timeout",
		remedy: (message) => [atOthers(message.findCommand("job approve")), 'althing job watch "$(cat job)"'],
	},
	{
		name: "exact metrics for a data scientist",
		before: ["umask 077; althing token create ann --role data_scientist > token"],
		mistake: `${EVALUATE} --by sex --token-file token`,
		code: "rpc.forbidden",
		remedy: (message) => [`${message.line} ${message.match(/--federation --epsilon/)} 2`],
	},
];

let fleet: Fleet;
shortenTrainings();
beforeAll(async () => {
	fleet = await startMembers(PATIENTS_PER_MEMBER);
	const train =
		"train --data patients --federation --epsilon 2 --model logistic_regression --name risk --output";
	await althing(fleet.node(0), ...train.split(" "), join(fleet.base, "model"));
	await althing(fleet.node(0), ..."fit died~age --data patients --name fitted".split(" "));
});
afterAll(() => fleet?.end());

followRemedies(CASES, () => openWithPatients(fleet.nodes));

/** Mistakes in the commands around a job: fitting, approving, budgets and tokens. The cases share three members. */
import { afterAll, beforeAll, describe } from "vitest";
import type { Fleet } from "../../daemon/fleet.ts";
import { openWithPatients } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies } from "../../daemon/remedies/remedy.ts";
import { shortenTrainings } from "../shortTrainings.ts";
import { startMembers } from "./members.ts";

const ADD = 'althing data add "$NAME" patients.csv --schema schema.yaml';
const TRAIN = 'althing train --data "$NAME" --epsilon 1 --model logistic_regression';
const GRANT =
	'althing approval grant --purpose "$NAME" --member Harbor --dataset patients --columns age,died --technique study --exact-analyses 1 --until 2099-12-31';

/** Returns a case whose message says that a flag does not apply to a fit. */
function buildOmitted(name: string, fit: string, flag: string, value: string): Case {
	return {
		name,
		mistake: `althing fit ${fit} --data patients --check ${flag} ${value}`,
		code: "usage.invalid",
		remedy: (message) => [message.removeFlag(flag)],
	};
}

const STUDIES: readonly Case[] = [
	buildOmitted(
		"--standardize in a multinomial model",
		"'ward ~ sex' --family multinomial",
		"--standardize",
		"sex",
	),
	buildOmitted("--correlation in a Cox model", "'Surv(days, died) ~ age'", "--correlation", "exchangeable"),
	buildOmitted("--wait-for all beside a member", "'died ~ age' --wait-for Harbor", "--wait-for", "all"),
	{
		name: "the model of a study without a regression",
		before: [
			`echo "{ name: $NAME, technique: study, data: { set: patients }, privacy: { mechanism: none }, analyses: [{ kind: table_one, columns: [age] }] }" > study.yaml`,
			"althing job submit study.yaml --wait",
		],
		mistake: 'althing model export "$NAME"',
		code: "model.not_found",
		remedy: (message) => [message.findCommand("job show")],
	},
];

const APPROVALS: readonly Case[] = [
	{
		name: "an end date in the past",
		mistake: GRANT.replace("2099", "2020"),
		code: "approval.invalid",
		remedy: () => [GRANT],
	},
	{
		name: "a misspelled member",
		mistake: GRANT.replace("Harbor", "Harbour"),
		code: "approval.invalid",
		remedy: (message) => [`${message.findCommand("federation show")} | grep Harbor`, GRANT],
	},
	{
		name: "a misspelled column",
		mistake: GRANT.replace("age,", "agee,"),
		code: "approval.invalid",
		remedy: (message) => [`${message.findCommand("data show")} | grep -w age`, GRANT],
	},
];

const TRAININGS: readonly Case[] = [
	{
		name: "a misspelled budget",
		mistake: "althing budget show patiens",
		code: "budget.not_found",
		remedy: (message) => [
			`${message.findCommand("budget tree")} | grep patients`,
			"althing budget show patients",
		],
	},
	{
		name: "training without noise, for a data scientist",
		before: [ADD, 'umask 077; althing token create "$NAME" --role data_scientist > token'],
		mistake: 'althing train --data "$NAME" --exact --token-file token',
		code: "rpc.forbidden",
		remedy: () => [`${TRAIN} --token-file token`],
	},
	{
		name: "a token's name that is in use",
		before: ['althing token create "$NAME" --role data_scientist'],
		mistake: 'althing token create "$NAME" --role data_scientist',
		code: "token.exists",
		remedy: (message) => [message.findCommand("token revoke"), message.line],
	},
];

let fleet: Fleet;
shortenTrainings();
beforeAll(async () => {
	fleet = await startMembers();
});
afterAll(() => fleet?.end());

const openShell = () => openWithPatients(fleet.nodes);

describe("studies", () => followRemedies(STUDIES, openShell));
describe("standing approvals", () => followRemedies(APPROVALS, openShell));
describe("trainings", () => followRemedies(TRAININGS, openShell));

/** Mistakes in `althing job rehearse`, which starts a testnet of real processes. The shell's own node is not running. */
import { parse } from "yaml";
import { SCHEMA } from "./patients.ts";
import { type Case, followRemedies } from "./remedy.ts";
import { Shell } from "./shell.ts";

const STUDY = `name: study
technique: study
data: { set: patients }
privacy: { mechanism: none }
analyses: [{ kind: glm, formula: died ~ age }]
`;
const REHEARSE = "althing job rehearse study.yaml --rows 200";

const CASES: readonly Case[] = [
	{
		name: "rehearsing without a schema",
		mistake: REHEARSE,
		code: "job.unknown_data",
		remedy: (message) => [message.addFlag("--schema", "schema.yaml")],
	},
	{
		name: "a rehearsal's format without a file",
		mistake: `${REHEARSE} --schema schema.yaml --format csv`,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--out", "report.csv")],
		check: "test -s report.csv",
	},
	{
		name: "rehearsing with two schemas",
		before: [(shell) => shell.setKey("study.yaml", "data.description", parse(SCHEMA))],
		mistake: `${REHEARSE} --schema schema.yaml`,
		code: "usage.invalid",
		remedy: (message) => [message.removeFlag("--schema")],
	},
];

followRemedies(CASES, () => {
	const shell = new Shell({});
	shell.write("study.yaml", STUDY);
	shell.write("schema.yaml", SCHEMA);
	return shell;
});

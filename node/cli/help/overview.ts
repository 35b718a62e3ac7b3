/** The layout of `althing --help`: the commands, grouped by who uses them, on one screen. */
import { type Command, Help, type Option } from "commander";

interface Group {
	readonly heading: string;
	/** The everyday commands in reading order, each with a summary that fits on its line. */
	readonly common: Readonly<Record<string, string>>;
	/** The commands that are only named. */
	readonly more: readonly string[];
}

const GROUPS: readonly Group[] = [
	{
		heading: "Getting started:",
		common: {
			testnet: "try a whole federation on this machine",
			setup: "create and start your node, and join a federation",
			start: "run your node",
			federation: "create, join and govern a federation",
			data: "describe and register your datasets",
			dashboard: "open the dashboard in a browser",
		},
		more: [],
	},
	{
		heading: "Data scientists:",
		common: {
			train: "train a model with differential privacy",
			fit: "fit a linear, logistic, Poisson or Cox model",
			query: "run differentially private queries",
			psi: "find the records shared with other organizations",
			job: "check, submit, approve and watch jobs",
			model: "evaluate, export and use trained models",
		},
		more: ["analyze", "tune", "schedule", "trainer", "encoder", "vertical"],
	},
	{
		heading: "Privacy officers and auditors:",
		common: {
			inbox: "list the requests that need your decision",
			approval: "approve the jobs of a project in advance",
			budget: "set and review privacy budgets",
			compliance: "report evidence for GDPR, HIPAA and CCPA",
			audit: "read, export and verify the audit log",
		},
		more: ["privacy", "decryption"],
	},
	{
		heading: "Operators:",
		common: {
			status: "show the node's identity and activity",
			doctor: "diagnose this machine and the node",
			stop: "stop the node at a safe point",
			backup: "write an encrypted backup",
			token: "manage access tokens",
		},
		more: [
			"init",
			"disk",
			"restore",
			"peers",
			"alert",
			"keys",
			"passphrase",
			"session",
			"relay",
			"mlflow",
			"completion",
		],
	},
];

const FOOTER = `
For examples and options, run althing COMMAND --help.
Exit codes: 0 done, 1 failed, 2 usage, 3 not running, 4 not permitted,
5 not found, 6 refused by policy or budget, 7 timed out, 130 interrupted.`;

const plainHelp = new Help();

/** Returns the subcommands that people are meant to type: neither internal ones, nor `help`. */
export function publicCommands(parent: Command): Command[] {
	return plainHelp.visibleCommands(parent).filter((child) => parent.commands.includes(child));
}

/** Groups the top-level commands. Call it once all are registered, so that they do not inherit the layout. */
export function arrangeOverview(program: Command): void {
	const named = (name: string) => program.commands.find((command) => command.name() === name)!;
	const listed: (Command | Option)[] = [];
	for (const { heading, common, more } of GROUPS) {
		for (const [name, summary] of Object.entries(common))
			listed.push(named(name).helpGroup(heading).summary(summary));
		for (const name of more) named(name).helpGroup(heading);
	}

	program.addHelpText("after", FOOTER).configureHelp({
		subcommandTerm: (command) => command.name(),
		groupItems(all, visible, headingOf) {
			const isCommands = all.includes(listed[0] as (typeof all)[number]);
			return Map.groupBy(isCommands ? (listed as typeof all) : visible, headingOf);
		},
		formatItemList(heading, items, help) {
			const { more = [] } = GROUPS.find((group) => group.heading === heading) ?? {};
			const lastRow = help.formatItem("(more)", help.padWidth(program, help), more.join(", "), help);
			return plainHelp.formatItemList(heading, more.length === 0 ? items : [...items, lastRow], help);
		},
	});
}

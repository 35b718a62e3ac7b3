/** Mistakes in creating and starting a node. Each case has its own data directory. */
import { type Case, followRemedies } from "../../daemon/remedies/remedy.ts";
import { Shell } from "../../daemon/remedies/shell.ts";

/** The flags that stand in for a terminal's questions, and keep a new node off the default ports. */
const ANSWERS = "--organization North --loopback";
const INIT = `althing init ${ANSWERS}`;
const START = "althing start --detach";
const STATUS = "althing status";
const CONFIG = "node/node.yaml";
const NO_PASSPHRASE = "unset ALTHING_PASSPHRASE;";
const SAVE_PASSPHRASE = 'umask 077; echo "$ALTHING_PASSPHRASE" > passphrase';

const CASES: readonly Case[] = [
	{
		name: "a node that was never started",
		before: [INIT],
		mistake: STATUS,
		code: "rpc.not_running",
		remedy: (message) => [`${message.findCommand("start")} --detach`, message.line],
	},
	{
		name: "a node that was never created",
		mistake: STATUS,
		code: "rpc.not_running",
		remedy: (message) => [
			`${message.findCommand("init")} ${ANSWERS}`,
			`${message.findCommand("start")} --detach`,
			message.line,
		],
	},
	{
		name: "a node that was stopped",
		before: [INIT, START, "althing stop"],
		mistake: STATUS,
		code: "rpc.not_running",
		remedy: (message) => [`${message.findCommand("start")} --detach`, message.line],
	},
	{
		name: "a node in another data directory",
		before: [`althing --data-dir other start --init --detach ${ANSWERS}`],
		mistake: STATUS,
		code: "rpc.not_running",
		remedy: (message) => [message.addFlag("--data-dir", "other")],
	},
	{
		name: "starting before init",
		mistake: START,
		code: "config.unreadable",
		remedy: (message) => [`${message.findCommand("init")} ${ANSWERS}`, message.line],
		check: STATUS,
	},
	{
		name: "init without an organization",
		mistake: "althing init --loopback",
		code: "usage.missing_organization",
		remedy: (message) => [message.addFlag("--organization", "North")],
		check: "test -f node/keystore",
	},
	{
		name: "init for the second time",
		before: [INIT],
		mistake: INIT,
		code: "config.exists",
		remedy: (message) => [message.addFlag("--data-dir", "other")],
		check: "test -f other/keystore",
	},
	{
		name: "no passphrase, then a file",
		before: [INIT, SAVE_PASSPHRASE],
		mistake: `${NO_PASSPHRASE} ${START}`,
		code: "keystore.no_passphrase",
		remedy: (message) => [message.addFlag("--passphrase-file", "passphrase")],
		check: STATUS,
	},
	{
		name: "no passphrase, then a variable",
		mistake: `${NO_PASSPHRASE} ${INIT}`,
		code: "keystore.no_passphrase",
		remedy: (message) => [`${NO_PASSPHRASE} ${message.find("ALTHING_PASSPHRASE")}=another ${INIT}`],
		check: "test -f node/keystore",
	},
	{
		name: "a wrong passphrase",
		before: [INIT],
		mistake: `ALTHING_PASSPHRASE=wrong ${START}`,
		code: "keystore.wrong_passphrase",
		remedy: () => [START],
		check: STATUS,
	},
	{
		name: "a passphrase file that others can read",
		before: [SAVE_PASSPHRASE, "chmod 644 passphrase"],
		mistake: `${NO_PASSPHRASE} ${INIT} --passphrase-file passphrase`,
		code: "keystore.permissions",
		remedy: (message) => [message.match(/chmod \d+ \S+/), message.line],
	},
	{
		name: "a keystore that others can read",
		before: [INIT, "chmod 644 node/keystore"],
		mistake: START,
		code: "keystore.permissions",
		remedy: (message) => [message.match(/chmod \d+ \S+/), message.line],
		check: STATUS,
	},
	{
		name: "a node that is already running",
		before: [INIT, START],
		mistake: START,
		code: "lifecycle.already_running",
		remedy: () => ["althing stop", START],
		check: STATUS,
	},
	{
		name: "a misspelled key in node.yaml",
		before: [INIT, (shell) => shell.write(CONFIG, shell.read(CONFIG).replace(/^health:/m, "helth:"))],
		mistake: START,
		code: "config.invalid",
		remedy: (message) => [
			(shell) => shell.write(CONFIG, shell.read(CONFIG).replace("helth", message.find("health"))),
			message.line,
		],
		check: STATUS,
	},
	{
		name: "--loopback without --init",
		mistake: `${START} ${ANSWERS}`,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--init")],
		check: STATUS,
	},
	{
		name: "a group of commands without a command",
		mistake: "althing job",
		code: "usage.incomplete",
		remedy: (message) => [message.match(/althing job --help/)],
	},
	{
		name: "a misspelled command",
		mistake: `althing inti ${ANSWERS}`,
		code: "usage.invalid",
		remedy: (message) => [message.correct("inti", "init")],
	},
	{
		name: "starting a node on a backup",
		before: [INIT, START, "althing backup saved", "althing stop"],
		mistake: `${START} --data-dir saved`,
		code: "lifecycle.data_directory",
		remedy: (message) => [
			message.findCommand("restore", { NEW: "restored" }),
			`${START} --data-dir restored`,
		],
	},
];

followRemedies(CASES, () => new Shell({}));

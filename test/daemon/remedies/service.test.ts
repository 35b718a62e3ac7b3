/** Mistakes in setting up the system service, on a stand-in for systemd. */
import { describe } from "vitest";
import { createMachine, SERVICE_UID, SETUP as SETUP_ARGUMENTS } from "../setup/machine.ts";
import { START, STATUS } from "./operators.ts";
import { type Case, followRemedies } from "./remedy.ts";
import { Shell } from "./shell.ts";

const SETUP = `althing ${SETUP_ARGUMENTS.join(" ")}`;
const DIRECTORY = '"$ALTHING_SYSTEM_ROOT/var/lib/althing"';
const AS_USER = `setpriv --reuid ${SERVICE_UID} --regid ${SERVICE_UID} --clear-groups`;

/** The machine has no user `althing`, so its `id` and `chown` stand in for one. */
async function openMachine(): Promise<Shell> {
	const machine = await createMachine(true);
	const shell = new Shell(machine.env);
	const writeProgram = (name: string, line: string) =>
		shell.write(`bin/${name}`, `#!/bin/sh\n${line}\n`, 0o700);
	writeProgram("sudo", 'exec "$@"');
	writeProgram("id", `echo ${SERVICE_UID}`);
	writeProgram(
		"chown",
		`PATH=/usr/bin:/bin; exec chown $(echo "$@" | sed 's/althing:/${SERVICE_UID}:${SERVICE_UID}/')`,
	);
	// The unit is inactive until systemd itself has started the node.
	writeProgram(
		"systemctl",
		`if [ "$1" = show ] && ! grep -qs start ${machine.at("calls")}; then echo ActiveState=inactive; else exec ${machine.at("bin/systemctl")} "$@"; fi`,
	);
	shell.variables.PATH = `${shell.folder}/bin:${machine.env.PATH}`;
	shell.variables.ALTHING_DATA_DIR = undefined;
	shell.variables.ALTHING_PASSPHRASE = undefined;
	return shell;
}

const SERVICE: readonly Case[] = [
	{
		name: "a node that was started outside systemd",
		before: [
			SETUP,
			'althing stop; rm "$ALTHING_SYSTEM_ROOT/calls"',
			`${START} --data-dir ${DIRECTORY} --passphrase-file "$ALTHING_SYSTEM_ROOT/etc/althing/passphrase"`,
		],
		mistake: SETUP,
		code: "lifecycle.already_running",
		remedy: (message) => [message.match(/sudo althing stop [^`]+/), message.line],
		check: STATUS,
	},
	{
		name: "a data directory that root has filled",
		before: [`chown 0:0 ${DIRECTORY}; touch ${DIRECTORY}/notes.txt`],
		mistake: SETUP,
		code: "lifecycle.data_directory",
		remedy: (message) => [message.match(/chown -R [^`]+/), message.line],
		check: STATUS,
	},
	{
		name: "a directory that is closed to the user",
		before: ["chmod -R go+rX .; mkdir -m 700 closed"],
		mistake: `${AS_USER} ${SETUP} --data-dir closed`,
		code: "rpc.forbidden",
		remedy: (message) => [message.line.replace(AS_USER, message.find("sudo"))],
		check: `${STATUS} --data-dir closed`,
	},
];

describe.skipIf(process.geteuid?.() !== 0)("the system service", () => followRemedies(SERVICE, openMachine));

/** Mistakes in founding and joining a federation. The shell's node is North, and `$SECOND` is Harbor. */
import { randomBytes } from "node:crypto";
import { onTestFinished } from "vitest";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { openKeystore } from "#node/keystore/keystore.ts";
import { formatTicket, issueTicket, parseTicket } from "#protocols/federation/charter/ticket.ts";
import { Fleet } from "../../daemon/fleet.ts";
import { endNodes } from "../../daemon/remedies/operators.ts";
import { generatePatients, SCHEMA } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import { Shell } from "../../daemon/remedies/shell.ts";
import { runOn } from "../../machines.ts";

const HARBOR = 'export ALTHING_DATA_DIR="$SECOND";';
const CREATE = "althing federation create liver";
const INVITE = "althing federation invite Harbor --output .";
const JOIN = `${HARBOR} althing federation join --ticket-file harbor.ticket`;
const APPROVE = "althing federation approve Harbor --wait 60";
const SHOW = "althing federation show";

/** The shortest invitation lasts an hour, so this signs Harbor's again with North's key and a past date. */
const expireTicket: Step = async (shell) => {
	const { ALTHING_DATA_DIR: directory = "", ALTHING_PASSPHRASE: passphrase = "" } = shell.variables;
	const { identitySeed } = await runOn(directory, () => openKeystore({ directory, passphrase }));
	const key = signingKeyFromSeed(identitySeed);
	const backdate = (ticket: string) => {
		const { signature: _, ...content } = parseTicket(ticket);
		return formatTicket(issueTicket(key, { ...content, expiresAt: "2020-01-01T00:00:00.000Z" }, randomBytes));
	};
	shell.write("harbor.ticket", shell.read("harbor.ticket").replace(/althing1:\S+/, backdate));
};

/** Cases that need only North. */
const FOUNDING: readonly Case[] = [
	{
		name: "inviting without a federation",
		mistake: INVITE,
		code: "federation.none",
		remedy: (message) => [`${message.findCommand("federation create")} liver`, message.line],
		check: "test -f harbor.ticket",
	},
	{
		name: "fitting without a federation",
		before: [
			(shell) => shell.write("patients.csv", generatePatients()),
			(shell) => shell.write("schema.yaml", SCHEMA),
			"althing data add patients patients.csv --schema schema.yaml",
		],
		mistake: "althing fit 'died ~ age' --data patients",
		code: "federation.not_member",
		remedy: (message) => [`${message.findCommand("federation create")} liver`],
		check: SHOW,
	},
	{
		name: "an unknown preset",
		mistake: `${CREATE} --preset clinical`,
		code: "usage.invalid",
		remedy: (message) => [message.correct("clinical", "clinical-studies")],
		check: SHOW,
	},
	{
		name: "several organizations without a folder for their invitations",
		before: [CREATE],
		mistake: "althing federation invite Harbor Lakeside",
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--output", "invitations")],
		check: "test -f invitations/lakeside.ticket",
	},
	{
		name: "an amendment without rules",
		before: [CREATE],
		mistake: "althing federation amend",
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--preset", "clinical-studies")],
	},
	{
		name: "abandoning a federation without confirming it",
		before: [CREATE, "althing stop"],
		mistake: "althing federation abandon",
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--yes")],
	},
	{
		name: "a second federation in one data directory",
		before: [CREATE],
		mistake: "althing federation create kidney",
		code: "federation.already_member",
		remedy: (message) => [
			"althing stop",
			`${message.findCommand("federation abandon")} --yes`,
			"althing start --detach",
			message.line,
			"althing stop",
		],
	},
];

const JOINING: readonly Case[] = [
	{
		name: "joining without a ticket",
		before: [CREATE, INVITE],
		mistake: `${HARBOR} althing federation join`,
		code: "usage.missing_ticket",
		remedy: (message) => [message.addFlag("--ticket-file", "harbor.ticket")],
		check: APPROVE,
	},
	{
		name: "a file in place of the ticket",
		before: [CREATE, INVITE],
		mistake: `${HARBOR} althing federation join harbor.ticket`,
		code: "federation.bad_ticket",
		remedy: (message) => [message.line.replace("join", `join ${message.find("--ticket-file")}`)],
		check: APPROVE,
	},
	{
		name: "joining while the node is stopped",
		before: [CREATE, INVITE, `${HARBOR} althing stop`],
		mistake: JOIN,
		code: "rpc.not_running",
		remedy: (message) => [`${HARBOR} ${message.findCommand("start")} --detach`, message.line],
		check: APPROVE,
	},
	{
		name: "--loopback without --start",
		before: [CREATE, INVITE],
		mistake: "althing --data-dir new federation join --ticket-file harbor.ticket --loopback",
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--start")],
		check: APPROVE,
	},
	{
		name: "an expired invitation",
		before: [CREATE, INVITE, expireTicket],
		mistake: JOIN,
		code: "federation.ticket_expired",
		remedy: (message) => [INVITE, message.line],
		check: APPROVE,
	},
	{
		name: "another organization's invitation",
		before: [CREATE, "althing federation invite Lakeside --output .", "mv lakeside.ticket harbor.ticket"],
		mistake: JOIN,
		code: "federation.bad_ticket",
		remedy: (message) => [INVITE, message.line],
		check: APPROVE,
	},
	{
		name: "joining after founding a federation by mistake",
		before: [CREATE, INVITE, `${HARBOR} althing federation create own`],
		mistake: JOIN,
		code: "federation.already_member",
		remedy: (message) => [
			`${HARBOR} althing stop`,
			`${HARBOR} ${message.findCommand("federation abandon")} --yes`,
			`${HARBOR} althing start --detach`,
			message.line,
		],
		check: APPROVE,
	},
	{
		name: "approving a misspelled organization",
		before: [CREATE, INVITE, JOIN],
		mistake: "althing federation approve Harbr",
		code: "federation.request_not_found",
		remedy: (message) => [`${message.findCommand("federation pending")} | grep Harbor`, APPROVE],
	},
];

async function startNodes(...organizations: string[]): Promise<Shell> {
	const fleet = await Fleet.start(organizations.length, (index) => ({
		organization: organizations[index]!,
		policy: { autoApproveMembers: false },
	}));
	onTestFinished(() => endNodes(fleet));
	const [ALTHING_DATA_DIR = "", SECOND = ""] = fleet.nodes.map(({ directory }) => directory);
	return new Shell({ ALTHING_DATA_DIR, SECOND, ALTHING_PASSPHRASE: fleet.passphrase });
}

followRemedies(FOUNDING, () => startNodes("North"));
followRemedies(JOINING, () => startNodes("North", "Harbor"));

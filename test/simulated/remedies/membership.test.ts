/** Mistakes in inviting, admitting and governing. The shell's node is North, and `$SECOND` is Harbor. */
import { afterAll, beforeAll, describe } from "vitest";
import { digitsJob, Fleet } from "../../daemon/fleet.ts";
import {
	endNodes,
	HARBOR,
	openShell,
	openWithOwnNodes,
	START,
	STOP,
} from "../../daemon/remedies/operators.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import { eventually } from "../../eventually.ts";

const CREATE = "althing federation create liver";
const INVITE = "althing federation invite Harbor --output .";
const JOIN = `${HARBOR} althing federation join --ticket-file harbor.ticket`;
const SETUP = `${HARBOR} althing setup --ticket-file harbor.ticket`;
const APPROVE = "althing federation approve Harbor --wait 60";
const SHOW = "althing federation show";
const PREVIEW = "althing federation amend --rules rules.yaml --dry-run";
const INVITED = [`${CREATE} --start --invite Harbor`, `${HARBOR} ${START}`];

/** Repeats a line until it succeeds. */
function repeat(line: string): Step {
	return (shell) => eventually(() => shell.run(line));
}

const awaitVersion = (version: number) =>
	repeat(`althing federation rules | grep 'basedOnVersion: ${version}'`);

/** Cases that share a federation of two, and leave its charter as it is. */
const GOVERNING: readonly Case[] = [
	{
		name: "a name with a space and no quotes",
		mistake: "althing federation invite Lakeside Clinic",
		code: "usage.invalid",
		remedy: (message) => [message.line.replace("Lakeside Clinic", '"$&"')],
	},
	{
		name: "two invitations with the same file name",
		mistake: "althing federation invite St-Mary 'St Mary' --output .",
		code: "usage.invalid",
		remedy: (message) => [
			`althing federation invite St-Mary ${message.find("--output")} first`,
			"althing federation invite 'St Mary' --output second",
		],
		check: "test -f first/st-mary.ticket -a -f second/st-mary.ticket",
	},
	{
		name: "rejecting a request that does not exist",
		mistake: "althing federation reject b",
		code: "federation.request_not_found",
		remedy: (message) => [message.findCommand("federation pending")],
	},
	{
		name: "confirming the beginning of a hash",
		mistake: `${HARBOR} althing federation confirm "$(${SHOW} --hash | cut -c 1-12)"`,
		code: "rpc.invalid_params",
		remedy: () => [`hash=$(${SHOW} --hash); ${HARBOR} althing federation confirm "$hash"`],
	},
	{
		name: "confirming a hash from before the admission",
		mistake: `${HARBOR} althing federation confirm "$FIRST_HASH"`,
		code: "federation.charter_mismatch",
		remedy: () => [`hash=$(${SHOW} --hash); ${HARBOR} althing federation confirm "$hash"`],
	},
	{
		name: "exporting the charter twice",
		before: ["althing federation export"],
		mistake: "althing federation export",
		code: "federation.file_exists",
		remedy: (message) => [message.addFlag("--force")],
	},
	{
		name: "a rule without a value",
		before: ["echo 'minimumCohort:' > rules.yaml"],
		mistake: PREVIEW,
		code: "federation.bad_rules",
		remedy: (message) => [`echo '${message.find("minimumCohort")}: 2' > rules.yaml`, message.line],
	},
	{
		name: "rules that contradict each other",
		before: ["echo 'privacyFloor: { allowExactResults: true, exactDisclosures: refuse }' > rules.yaml"],
		mistake: PREVIEW,
		code: "federation.bad_rules",
		remedy: (message) => [`sed -i s/refuse/${message.find("require_approval")}/ rules.yaml`, message.line],
	},
	{
		name: "removing a mark that does not exist",
		mistake: "althing federation amend --with-records Harbor",
		code: "usage.invalid",
		remedy: (message) => [`${message.findCommand("federation rules")} | grep membersWithoutRecords`],
	},
	{
		name: "rejecting one's own amendment",
		before: ["althing federation amend --preset clinical-studies"],
		mistake: "althing federation reject amendment",
		code: "federation.already_approved",
		remedy: () => [
			repeat(`${HARBOR} althing federation pending | grep amend`),
			`${HARBOR} althing federation reject amendment`,
		],
	},
];

/** Cases that start with North stopped and in no federation. */
const FOUNDING: readonly Case[] = [
	{
		name: "presets that conflict",
		mistake: `${CREATE} --start --preset private-training --preset clinical-studies`,
		code: "usage.invalid",
		remedy: (message) => [`${CREATE} --start --preset ${message.find("clinical-studies")}`],
	},
	{
		name: "rules that were saved before an amendment",
		before: [
			`${CREATE} --start`,
			"althing federation rules > rules.yaml",
			"althing federation amend --preset clinical-studies",
			awaitVersion(2),
		],
		mistake: PREVIEW,
		code: "federation.rules_changed",
		remedy: (message) => [`${message.findCommand("federation rules")} > rules.yaml`, message.line],
	},
	{
		name: "abandoning a federation while the node runs",
		before: [`${CREATE} --start`],
		mistake: "althing federation abandon --yes",
		code: "lifecycle.already_running",
		remedy: (message) => [STOP, message.line],
	},
];

/** Cases that start with North and Harbor stopped and in no federation. */
const ADMITTING: readonly Case[] = [
	{
		name: "expecting a member that has not joined",
		before: INVITED,
		mistake: `${SHOW} --connected 2`,
		code: "cli.wait_timeout",
		remedy: (message) => [JOIN, APPROVE, message.addFlag("--wait", "60")],
	},
	{
		name: "using the federation before the approval",
		before: [...INVITED, JOIN],
		mistake: `${HARBOR} ${SHOW}`,
		code: "federation.none",
		remedy: (message) => [
			`${message.findCommand("federation approve")} Harbor --wait 60`,
			`${message.line} --wait 60`,
		],
	},
	{
		name: "joining while the inviter is stopped",
		before: [...INVITED, STOP],
		mistake: `${JOIN} --wait 1`,
		code: "federation.unreachable",
		remedy: () => [START, APPROVE],
	},
	{
		name: "founding a federation after asking to join one",
		before: [...INVITED, JOIN],
		mistake: `${HARBOR} althing federation create kidney`,
		code: "federation.already_member",
		remedy: (message) => [`${message.addFlag("--data-dir", "new")} --start --organization Harbor --loopback`],
	},
	{
		name: "a setup with a second ticket",
		before: [...INVITED, JOIN, INVITE],
		mistake: SETUP,
		code: "usage.contradicts_node",
		remedy: () => [`${HARBOR} althing setup`],
		check: APPROVE,
	},
	{
		name: "a setup with the ticket of another federation",
		before: [...INVITED, `${HARBOR} althing federation create own`],
		mistake: SETUP,
		code: "usage.contradicts_node",
		remedy: (message) => [
			`${HARBOR} ${STOP}`,
			`${HARBOR} ${message.findCommand("federation abandon")} --yes`,
			message.line,
		],
		check: APPROVE,
	},
	{
		name: "rejoining after leaving and abandoning",
		before: [
			...INVITED,
			JOIN,
			APPROVE,
			`${HARBOR} ${SHOW} --wait 60; althing federation leave`,
			awaitVersion(3),
			`${HARBOR} ${STOP}; althing federation abandon --yes; ${START}`,
			INVITE,
		],
		mistake: JOIN,
		code: "federation.abandoned",
		remedy: (message) => [
			`${HARBOR} althing backup saved; ${STOP}`,
			"althing restore saved --start --data-dir restored",
			`${message.line} --data-dir restored`,
		],
		check: APPROVE,
	},
];

describe("governing a federation", () => {
	let fleet: Fleet;
	let firstHash = "";
	beforeAll(async () => {
		fleet = await Fleet.start(2, (index) => ({ organization: ["North", "Harbor"][index]! }));
		await fleet.found();
		// A federation's id is the hash of its first charter.
		firstHash = (await fleet.node(0).call("federation.show", {})).id;
	});
	afterAll(() => fleet?.end());

	followRemedies(GOVERNING, () => {
		const shell = openShell(fleet);
		shell.variables.FIRST_HASH = firstHash;
		return shell;
	});
});

describe("founding a federation", () => followRemedies(FOUNDING, () => openWithOwnNodes("North")));

describe("admitting a member", () => followRemedies(ADMITTING, () => openWithOwnNodes("North", "Harbor")));

describe("a member that has left", () => {
	let fleet: Fleet;
	beforeAll(async () => {
		fleet = await Fleet.start(2);
		await fleet.found({}, fleet.nodes.toReversed());
		await fleet.node(0).call("federation.leave", {});
		await fleet.node(1).untilFederation("the departure", ({ members }) => members.length === 1);
	});
	afterAll(() => fleet && endNodes(fleet));

	followRemedies(
		[
			{
				name: "submitting a job",
				before: [(shell) => shell.write("job.yaml", JSON.stringify(digitsJob()))],
				mistake: "althing job submit job.yaml",
				code: "federation.not_member",
				remedy: (message) => [
					message.findCommand("stop"),
					`${message.findCommand("federation abandon")} --yes`,
					"althing federation create another --start",
				],
			},
		],
		() => openShell(fleet),
	);
});

/** What `althing setup` reports, and the commands that it suggests next. */
import { join } from "node:path";
import type { ReachReport } from "../../api/operations/reach.ts";
import { LOG_FILE } from "../../api/paths.ts";
import { outageChecks } from "../../monitoring/reach/checks.ts";
import { formatCommand } from "../common/commandLine.ts";
import type { Output } from "../common/output.ts";
import { fields, printable } from "../common/text.ts";
import { reachText } from "../operations/reach.ts";
import type { Change } from "./apply.ts";
import type { Membership, Standing } from "./membership.ts";

interface NextStep {
	readonly purpose: string;
	readonly command: string;
}

export interface SetupResult {
	readonly changed: boolean;
	readonly changes: readonly Change[];
	readonly mode: "service" | "background";
	readonly organization: string;
	readonly peer: string;
	readonly dataDirectory: string;
	/** Null unless the passphrase is stored. */
	readonly passphraseFile: string | null;
	readonly standing: Standing;
	/** Null until the node is admitted. */
	readonly federation: string | null;
	readonly failure: { readonly code: string; readonly message: string } | undefined;
	readonly reach: ReachReport;
	readonly next: readonly NextStep[];
}

const STANDING_TEXTS: Readonly<Record<Standing, string>> = {
	none: "none yet",
	undelivered: "no member has received the request to join",
	refused: "the request to join was refused",
	expired: "the ticket has expired",
	candidate: "the request to join is waiting for the members' approval",
	member: "member of",
	former: "former member of",
};

/** @param needsNewKey whether fewer members than the threshold could still reconstruct the federation's key */
export function listNextSteps(
	{ standing, view }: Membership,
	{ isConnected, needsNewKey }: { readonly isConnected: boolean; readonly needsNewKey: boolean },
): NextStep[] {
	const step = (purpose: string, words: string) => ({ purpose, command: formatCommand(words.split(" ")) });
	const trainAlone = step("To train a first model", "train FILE --label COLUMN --epsilon 2");

	if (standing === "refused" || standing === "expired")
		return [step("To try again with a new invitation", "setup --ticket-file FILE")];
	if (standing === "undelivered" || !isConnected)
		return [step("To test again once the problem is fixed", "setup")];
	if (standing === "candidate")
		return [
			step("To wait for admission, and see how to confirm the charter", "setup --wait-for-admission 3600"),
		];
	if (standing === "former") return [step("To be able to join again", "federation abandon")];
	if (view === undefined)
		return [step("To create a federation", "federation create NAME --invite PARTNER"), trainAlone];

	const newKey = step(
		"To replace the key that the first members could still reconstruct, once all members have joined",
		"keys reshare --new-key",
	);
	const last = needsNewKey ? [newKey] : [];
	if (view.unconfirmed !== undefined)
		return [step("To confirm the charter", "federation confirm HASH"), ...last];
	return [
		step("To open the dashboard", "dashboard"),
		step("To list the datasets that members publish", "data ls --federation"),
		trainAlone,
		...last,
	];
}

/** The test of the connections is printed first, and already explains an obstacle. */
function describeFailure({ standing, reach }: SetupResult, message: string): string {
	const isExplained =
		standing === "undelivered" && outageChecks(reach).some(({ detail }) => message.includes(detail));
	return isExplained
		? "no member has received this node's request to join, for the reason above. The node keeps trying."
		: message;
}

/** @param unconfirmed the warning of a member that has yet to confirm its charter */
export function formatSetup(result: SetupResult, unconfirmed: string | undefined, out: Output): string {
	const { mode, dataDirectory, standing, federation, failure } = result;
	const where = mode === "service" ? "as a system service" : "in the background";
	const about = fields([
		["peer id", result.peer],
		["data directory", dataDirectory],
		["log", mode === "service" ? "journalctl -u althing" : join(dataDirectory, LOG_FILE)],
		["federation", [STANDING_TEXTS[standing], federation ?? []].flat().join(" ")],
	]);
	const restart = `The node does not start automatically at boot. After a reboot, run: ${formatCommand(["start", "--detach"])}`;
	return [
		`${printable(result.organization)} is running ${where}.${result.changed ? "" : " Nothing was changed."}\n${about}`,
		reachText(result.reach, out.colors),
		failure && printable(`Not joined: ${describeFailure(result, failure.message)}`),
		unconfirmed && printable(unconfirmed),
		mode === "background" && restart,
		result.next.map(({ purpose, command }) => `${purpose}:\n  ${command}`).join("\n"),
	]
		.filter(Boolean)
		.join("\n\n");
}

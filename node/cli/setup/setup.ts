/** `althing setup`: checks the answers, creates and starts the node, asks to join, and tests the network. */
import { accessSync, constants, existsSync } from "node:fs";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { quotePath } from "#src/shell.ts";
import { misuse } from "../../api/misuse.ts";
import { exitCodeOf, exitCodes } from "../common/exitCodes.ts";
import { controlsService, hasServiceUnit, isRoot, locateService } from "../common/service.ts";
import { createSession, type GlobalOptions, type Session } from "../common/session.ts";
import { testReach } from "../operations/reach.ts";
import { findPassphraseFile } from "../operations/storedPassphrase.ts";
import { applyPlan } from "./apply.ts";
import type { SetupFlags } from "./flags.ts";
import { joinIfInvited, settleMembership } from "./membership.ts";
import { planSetup } from "./plan.ts";
import { formatSetup, listNextSteps, type SetupResult } from "./result.ts";

/** @returns the exit code */
export async function setUp(given: Session, options: GlobalOptions, flags: SetupFlags): Promise<number> {
	const session = chooseNode(given, options);
	const { dataDirectory, out } = session;
	const plan = await planSetup(session, flags);
	const { status, changes } = await applyPlan(session, plan);

	const { invitation, hasAsked } = await joinIfInvited(session, plan, flags);
	const membership = await settleMembership(session, flags.waitForAdmission);
	const { standing, view, failure } = membership;
	out.note("Testing the network ...");
	const reach = await testReach(await session.client(), view === undefined ? invitation?.ticket : undefined);
	const needsNewKey = standing === "member" && (await hasWeakerEarlierKey(session));

	const result: SetupResult = {
		changed: changes.length > 0 || hasAsked,
		changes: hasAsked ? [...changes, "request"] : changes,
		mode: plan.isService ? "service" : "background",
		organization: status.organization,
		peer: status.peer,
		dataDirectory,
		passphraseFile: findPassphraseFile(dataDirectory) ?? null,
		standing,
		federation: view?.name ?? null,
		failure: failure && { code: failure.code, message: failure.message },
		reach,
		next: listNextSteps(membership, { isConnected: reach.connected, needsNewKey }),
	};
	out.result(result, () => formatSetup(result, view?.unconfirmed, out));

	if (failure !== undefined && standing !== "undelivered") return exitCodeOf(failure);
	return failure === undefined && reach.connected ? exitCodes.ok : exitCodes.unreachable;
}

async function hasWeakerEarlierKey(session: Session): Promise<boolean> {
	try {
		const { key } = await (await session.client()).call("keys.show", {});
		return key?.earlierThreshold !== undefined;
	} catch (error) {
		// A member that has just been admitted may not have opened its keyring yet.
		if (hasCode(error, "federation.none")) return false;
		throw error;
	}
}

/** Root sets up the service, unless it names another data directory. */
function chooseNode(session: Session, options: GlobalOptions): Session {
	const { out, dataDirectory } = session;
	if (!session.isLocal) throw misuse("althing setup selects the node by --data-dir, not by a socket or URL.");
	if ((options.dataDir ?? process.env.ALTHING_DATA_DIR) !== undefined) {
		requireAccess(dataDirectory);
		return session;
	}

	const service = locateService().dataDirectory;
	if (controlsService(service)) {
		if (dataDirectory !== service && existsSync(dataDirectory))
			out.alwaysNote(
				`warning: Root has a node of its own in ${dataDirectory}. The service is a separate node, and does not know how much privacy budget root's node has spent. Root's other commands keep using ${dataDirectory} unless you add --data-dir ${quotePath(service)}.`,
			);
		return createSession({ ...options, dataDir: service }, out);
	}
	if (hasServiceUnit() && !isRoot())
		out.note(
			`This sets up your own node in ${dataDirectory}. For the system service, run \`sudo althing setup\`.`,
		);
	return session;
}

/** A directory that is closed to this user would otherwise look empty. */
function requireAccess(directory: string): void {
	try {
		accessSync(directory, constants.R_OK | constants.W_OK | constants.X_OK);
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code !== "EACCES") return;
		throw new AlthingError(
			"rpc.forbidden",
			`You do not have permission to use ${directory}. Run the command with sudo, or choose another --data-dir.`,
			{ path: directory },
			{ cause },
		);
	}
}

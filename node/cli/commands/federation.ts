/** `althing federation`: creates a federation and manages its membership. */

import { type Command, InvalidArgumentError } from "commander";
import { AlthingError } from "#crypto/error.ts";
import { PRESET_NAMES, PRESETS } from "../../federation/rules/presets.ts";
import { termsOf } from "../../federation/rules/terms.ts";
import { parseInteger, parsePositive, repeated } from "../common/arguments.ts";
import type { Bind } from "../common/session.ts";
import { timeText } from "../common/text.ts";
import { waitOption } from "../common/waiting.ts";
import type { AbandonFlags } from "../federation/abandoning.ts";
import {
	decisionText,
	federationText,
	noteMissingQuorum,
	pendingText,
} from "../federation/federationText.ts";
import type { CreateFlags } from "../federation/founding.ts";
import type { JoinFlags } from "../federation/joining.ts";
import { awaitMembers } from "../federation/members.ts";
import { requestIds } from "../federation/requestNames.ts";
import { OWN_POLICY, presetsText, termsText } from "../federation/termsText.ts";
import { withStartFlags } from "../operations/startFlags.ts";
import { registerFederationRules } from "./federationRules.ts";
import { reviewRequests } from "./inbox.ts";

const REQUEST_NAMES =
	'\nSpecify a request by its ID, by the name of an organization that asks to join, as "expel NAME",\nor as "amendment".';

export function registerFederation(program: Command, bind: Bind): void {
	const federation = program.command("federation").description("create, join and govern a federation");

	bind<CreateFlags>(
		withStartFlags(
			federation
				.command("create <name>")
				.description("create a federation with this node as its first member")
				.option(
					"--preset <name>",
					`predefined set of federation rules: ${PRESET_NAMES.join(", ")}; repeatable`,
					presets,
				)
				.option("--rules <file>", "YAML file with charter rules, which override those of the presets")
				.option("--two-members", "same as --preset two-partners")
				.option(
					"--without-records",
					"declare that this organization holds no data, so that jobs do not count it as a participant",
				)
				.option(
					"--invite <organization>",
					"invite an organization by writing an invitation file to the current folder; repeatable",
					repeated,
				),
		)
			.option("--organization <name>", "with --start, this organization's name if the node is new")
			.addHelpText("after", `\nPresets:\n${presetsText()}\nFor the details, run althing federation presets.`),
		async (session, [name = ""], flags) => {
			const { createFederation } = await import("../federation/founding.ts");
			await createFederation(session, name, flags);
		},
	);

	bind(
		federation.command("presets").description("describe what each preset of rules allows and its trade-offs"),
		async ({ out }) => {
			const { foundingRules } = await import("../../federation/rules/rulesFile.ts");
			const all = PRESET_NAMES.map((name) => {
				const rules = foundingRules(PRESETS[name].rules);
				return { name, rules, ...termsOf(rules) };
			});
			out.result({ presets: all }, () =>
				[...all.map(({ name, rules }) => `${out.colors.bold(name)}\n${termsText(rules)}`), OWN_POLICY].join(
					"\n\n",
				),
			);
		},
	);

	bind<{ expiresInHours: number; output?: string; withoutRecords?: boolean }>(
		federation
			.command("invite <organization...>")
			.description("issue a single-use invitation ticket")
			.option(
				"--output <directory>",
				"directory for the invitation files, each with a ticket and the federation's rules",
			)
			.option("--without-records", "also propose marking the invited organization as holding no data")
			.option("--expires-in-hours <hours>", "hours until the ticket expires", parseInteger, 72),
		async ({ client, out }, organizations, { output, expiresInHours, withoutRecords }) => {
			if (output !== undefined) {
				const { writeInvitations } = await import("../federation/invitation.ts");
				const { invitationsText } = await import("../federation/founding.ts");
				const invitations = await writeInvitations(await client(), organizations, {
					output,
					expiresInHours,
					withoutRecords,
				});
				out.result({ invitations }, () => invitationsText(invitations));
				return;
			}
			const [organization = "", another] = organizations;
			if (another !== undefined)
				throw new AlthingError(
					"usage.invalid",
					"Put a name with spaces in quotes. To invite several organizations, pass --output DIRECTORY.",
				);
			const invitation = await (await client()).call("federation.invite", {
				organization,
				expiresInHours,
				withoutRecords,
			});
			out.result(invitation, ({ ticket }) => ticket);
			out.note(
				`Send this ticket to ${organization} over a private channel. It works once, until ${timeText(invitation.expiresAt)}. To create an invitation file that also states the rules, use --output.`,
			);
			if (invitation.amendment === undefined) return;
			const { describeMarkRequest } = await import("../federation/founding.ts");
			out.note(describeMarkRequest(invitation.amendment));
		},
	);

	bind<JoinFlags>(
		withStartFlags(
			federation
				.command("join [ticket]")
				.description("show the rules in an invitation and ask to join the federation")
				.option(
					"--ticket-file <file>",
					"read the invitation or ticket from a file, or from standard input with -",
				)
				.option("--dry-run", "only show the invitation; no node is required")
				.option("--yes", "do not ask for confirmation")
				.option(
					"--declaration <file>",
					"YAML file that overrides what this node reports to the federation when it joins, such as its record count and addresses",
				)
				.option(
					"--hold-jobs",
					"do not approve jobs automatically until you run `federation confirm`; this is the default on a terminal without --json",
				)
				.option(
					"--wait <seconds>",
					"fail if no member receives the join request within this time (at most 50); 0 skips the check",
					parseInteger,
					20,
				)
				.option(
					"--wait-for-admission <seconds>",
					"how long to wait for the members to admit this node (exit code 7 on timeout)",
					parsePositive,
				),
		),
		async (session, [ticket], flags) => {
			const { joinFederation } = await import("../federation/joining.ts");
			await joinFederation(session, ticket, flags);
		},
	);

	bind(
		federation
			.command("confirm <hash>")
			.description(
				"after joining, confirm that this node's charter matches the hash that other members give you",
			),
		async ({ client, out }, [charterHash = ""]) => {
			const view = await (await client()).call("federation.confirm", { charterHash });
			out.result(
				view,
				() => "Confirmed. This node has the same charter as every member that reported this hash.",
			);
		},
	);

	bind(
		federation
			.command("pending")
			.description("list pending requests to change the federation's members or rules"),
		async ({ client, out }) => {
			const node = await client();
			const answer = await node.call("federation.pending", {});
			const hasJoins = answer.pending.some(({ kind }) => kind === "join");
			const roster = hasJoins ? await node.call("federation.show", {}) : undefined;
			out.result(answer, ({ pending }) => pendingText(pending, out, roster));
		},
	);

	bind<{ wait?: number; yes?: boolean }>(
		federation
			.command("approve <request...>")
			.description(
				"approve pending requests, such as to join or to change the rules; those approved together produce one new charter version",
			)
			.addOption(waitOption("all the requests to arrive"))
			.option(
				"--yes",
				"skip the confirmation prompt for requests that you select by name or that replace a running node",
			)
			.addHelpText("after", REQUEST_NAMES),
		async (session, texts, { wait, yes }) => {
			const ids = await requestIds(session, texts, wait);
			const node = await session.client();
			const { pending, members, rules } = await node.call("federation.show", {});
			const named = ids.filter((id, place) => id !== texts[place]);
			// A restored member sends the whole id, and so could the thief of a backup.
			const returns = pending.filter(
				({ requestId, replaces }) => replaces && ids.some((id) => requestId.startsWith(id)),
			);
			const replacesRunning = members.some(
				({ peer, connected }) => connected && returns.some(({ replaces }) => replaces === peer),
			);
			const shown = new Set([...named, ...returns.map(({ requestId }) => requestId)]);
			await reviewRequests(session, [...shown], yes || (named.length === 0 && !replacesRunning), async (id) =>
				pendingText(
					pending.filter(({ requestId }) => requestId === id),
					session.out,
					{ members, rules },
				),
			);
			for (const requestId of ids)
				session.out.line(await node.call("federation.approve", { requestId }), decisionText);

			const view = await node.call("federation.show", {}).catch(() => undefined);
			const isWaiting = view?.pending.some(({ replaces, awaitedByKey }) => !replaces && !awaitedByKey);
			if (view !== undefined && isWaiting) noteMissingQuorum(view, session.out);
		},
	);

	bind<{ reason?: string }>(
		federation
			.command("reject <request>")
			.description("reject a pending request")
			.option("--reason <text>", "reason to record in the audit log")
			.addHelpText("after", REQUEST_NAMES),
		async (session, texts, { reason }) => {
			const { client, out } = session;
			const [requestId = ""] = await requestIds(session, texts, undefined);
			out.result(await (await client()).call("federation.reject", { requestId, reason }), decisionText);
		},
	);

	bind<{ wait?: number; connected?: number; hash?: boolean }>(
		federation
			.command("show")
			.description("show the federation's charter (its signed rules), members, quorum and fault tolerance")
			.addOption(waitOption("this node to be admitted and for --connected to be met"))
			.option(
				"--connected <members>",
				"require this many connected members, including this node",
				parseInteger,
			)
			.option("--hash", "print only the charter hash"),
		async (session, _, { wait, connected, hash }) => {
			const { out } = session;
			const view = await awaitMembers(session, wait, connected);
			out.result(view, () => (hash ? view.charterHash : federationText(view, out)));
		},
	);

	registerFederationRules(federation, bind);

	bind<{ output: string; charterVersion?: number; force?: boolean }>(
		federation
			.command("export")
			.description("export the federation's charter and its signature, so that others can verify them")
			.option("--output <directory>", "output directory", ".")
			.option("--charter-version <number>", "export this earlier version of the charter", parseInteger)
			.option("--force", "overwrite existing files"),
		async ({ client, out }, _, { output, charterVersion, force }) => {
			const { exportCharter } = await import("../operations/charterExport.ts");
			const written = await exportCharter(await client(), {
				version: charterVersion,
				directory: output,
				replace: force === true,
			});
			out.result(written, ({ paths, signed }) =>
				[...paths, ...(signed ? [] : ["The federation has not signed this version yet."])].join("\n"),
			);
		},
	);

	bind(federation.command("leave").description("leave the federation"), async ({ client, out }) => {
		const node = await client();
		const view = await node.call("federation.show", {});
		const left = await node.call("federation.leave", {});
		out.result(left, ({ requestId }) => `Asked to leave; request ${requestId}.`);
		noteMissingQuorum(view, out);
	});

	bind<AbandonFlags>(
		federation
			.command("abandon")
			.description(
				"leave the federation without contacting the other members; the node must be stopped, and keeps its budget ledger and results",
			)
			.option(
				"--passphrase-file <file>",
				"file with the node's passphrase (default: ALTHING_PASSPHRASE, the stored one, or a prompt)",
			)
			.option("--yes", "do not ask for confirmation; required without a terminal"),
		async (session, _, flags) => {
			const { abandon } = await import("../federation/abandoning.ts");
			await abandon(session, flags);
		},
	);

	bind<{ reason: string }>(
		federation
			.command("expel <peer>")
			.description("propose expelling a member, given by name, peer ID or short ID; a quorum must approve it")
			.requiredOption("--reason <text>", "reason to send to the other members (at most 128 characters)"),
		async ({ client, out }, [peer = ""], { reason }) => {
			const node = await client();
			const proposed = await node.call("federation.expel", { peer, reason });
			noteMissingQuorum(await node.call("federation.show", {}), out);
			out.result(
				proposed,
				({ requestId }) => `Proposed. Request ${requestId} is waiting for the members' approval.`,
			);
		},
	);
}

function presets(text: string, before: readonly string[] = []): string[] {
	if (Object.hasOwn(PRESETS, text)) return [...before, text];
	throw new InvalidArgumentError(`It must be one of ${PRESET_NAMES.join(", ")}.`);
}

/** Lists the deviations of a target from its runs without deviations, and what those runs leave uncovered. */
import { type Sent, substituteFor } from "./adversary.ts";
import { CHANGES } from "./changes.ts";
import { type Audience, BEHAVIOURS, type Case, type Deviation, RESTARTS } from "./deviation.ts";
import { nameOf, type Path } from "./fields.ts";
import type { Played } from "./play.ts";
import { type Catalogue, kindOf } from "./schemas.ts";
import type { Target } from "./target.ts";

/** Deviations begin at the first or the second message of a step; later ones are mostly repetitions. */
const OCCURRENCES = 2;

/** A case with one deviation. Checking all of them would cost more than a sample's runs, so each is checked on demand. */
export interface Candidate {
	readonly case: Case;
	/** Whether the deviation changes the message, and the decoder accepts the result. */
	isPossible(): boolean;
}

type Idea = readonly [deviation: Deviation, isPossible: () => boolean];

export interface Plan {
	readonly candidates: readonly Candidate[];
	/** Kinds and fields of the messages that cheaters sent. */
	readonly kinds: ReadonlySet<string>;
	readonly fields: ReadonlySet<string>;
	/** Fields that the schemas declare for these kinds and that no cheater sent. */
	readonly unsentFields: readonly string[];
	/** Reasons why the target covers less than it should, one sentence each. */
	readonly gaps: readonly string[];
}

export function planOf<Message>(
	target: Target<Message>,
	catalogue: Catalogue,
	baselines: readonly Played<Message>[],
): Plan {
	const kinds = new Set<string>();
	const fields = new Map<string, Path>();
	const isSignedAgain = new Map<string, boolean>();
	for (const { adversary } of baselines)
		for (const { envelope } of adversary.sent) {
			const kind = kindOf(envelope.message);
			kinds.add(kind);
			for (const { path } of adversary.forger.fieldsOf(envelope)) {
				const name = nameOf(kind, path);
				if (!fields.has(name)) fields.set(name, path);
			}
		}
	const candidates = baselines.flatMap((baseline) => {
		const { sent, forger } = baseline.adversary;
		const early = sent.filter(({ occurrence }) => occurrence < OCCURRENCES);
		return [...Map.groupBy(early, ({ step, occurrence }) => `${step} ${occurrence}`).values()].flatMap(
			(group) => {
				const { envelope } = group[0] as Sent<Message>;
				for (const { path, isOwn } of forger.signaturesOf(envelope)) {
					const name = nameOf(kindOf(envelope.message), path);
					isSignedAgain.set(name, isOwn || isSignedAgain.get(name) === true);
				}
				const ideas = [...behavioursAt(baseline, group), ...changesAt(baseline, group, fields)];
				return ideas.map(([deviation, isPossible]) => ({
					case: { ...baseline.case, deviations: [deviation] },
					isPossible,
				}));
			},
		);
	});
	const unsigned = [...isSignedAgain].flatMap(([name, isSigned]) => (isSigned ? [] : [name]));
	const opened = new Set(baselines.flatMap((baseline) => baseline.opened.map(({ what }) => what)));
	return {
		candidates,
		kinds,
		fields: new Set(fields.keys()),
		unsentFields: [...catalogue.fields.keys()].filter(
			(name) => name.includes(".") && kinds.has(name.split(".")[0] as string) && !fields.has(name),
		),
		gaps: [
			...unexcused(
				[...catalogue.kinds].filter((kind) => !kinds.has(kind)),
				target.unsent,
				"No cheater sends",
				"unsent",
			),
			...unexcused(unsigned, target.unsigned, "No signer reproduces", "unsigned"),
			...[...kinds].filter((kind) => !catalogue.kinds.has(kind)).map((kind) => `No schema declares ${kind}.`),
			...(baselines.some(({ hasResult }) => hasResult)
				? []
				: ["No scenario gives an honest member a result."]),
			...(target.disclosure === undefined || opened.size > 0
				? []
				: ["No scenario opens anything of the disclosure."]),
		],
	};
}

function unexcused(
	missing: readonly string[],
	excuses: Readonly<Record<string, string>> = {},
	lack: string,
	list: string,
): string[] {
	return missing
		.filter((name) => !excuses[name])
		.map((name) => `${lack} ${name}: cover it, or give the reason in \`${list}\`.`);
}

/** `one` and `most` differ from `all` only where several honest members receive the step. */
function audiencesOf<Message>({ adversary }: Played<Message>, group: readonly Sent<Message>[]): Audience[] {
	const receivers = adversary.forger.honest.filter((peer) =>
		group.some(({ envelope }) => envelope.to === peer),
	);
	return (["all", "one", "most"] as const).slice(0, receivers.length > 1 ? 3 : 1);
}

function* behavioursAt<Message>(baseline: Played<Message>, group: readonly Sent<Message>[]): Iterable<Idea> {
	const { step, occurrence } = group[0] as Sent<Message>;
	const { known } = baseline.adversary;
	for (const action of BEHAVIOURS) {
		const isSubstitute = action === "replay" || action === "reflect" || action === "misdirect";
		const isPossible = () =>
			!isSubstitute ||
			group.some(({ envelope, knownCount }) => substituteFor(action, envelope, known.slice(0, knownCount)));
		for (const audience of audiencesOf(baseline, group))
			yield [{ step, occurrence, audience, action }, isPossible];
	}
	if (baseline.run.restart !== undefined)
		for (const action of RESTARTS) yield [{ step, occurrence, audience: "all", action }, () => true];
}

/** @param fields of all messages, by name: an optional field that this message lacks is added from another */
function* changesAt<Message>(
	baseline: Played<Message>,
	group: readonly Sent<Message>[],
	fields: ReadonlyMap<string, Path>,
): Iterable<Idea> {
	const { forger, known } = baseline.adversary;
	const { step, occurrence, envelope } = group[0] as Sent<Message>;
	const holders = new Map<string, { path: Path; sent: Sent<Message> }>();
	const note = (path: Path, sent: Sent<Message>) => {
		if (!holders.has(path.join()) && path.join() !== "kind") holders.set(path.join(), { path, sent });
	};
	for (const sent of group) for (const { path } of forger.fieldsOf(sent.envelope)) note(path, sent);
	for (const [name, path] of fields)
		if (name.startsWith(`${kindOf(envelope.message)}.`)) note(path, group[0] as Sent<Message>);
	const audiences = [...audiencesOf(baseline, group), "twice" as const];
	for (const { path, sent } of holders.values())
		for (const action of Object.keys(CHANGES)) {
			let isAccepted: boolean | undefined;
			const check = () => {
				const value = forger.valueFor(sent.envelope, path, action, known.slice(0, sent.knownCount));
				return value !== undefined && forger.forge(sent.envelope, path, value, false) !== undefined;
			};
			const isPossible = () => {
				isAccepted ??= check();
				return isAccepted;
			};
			for (const audience of audiences) yield [{ step, occurrence, audience, action, path }, isPossible];
		}
}

/**
 * Serves checkpoints, witness policies, bundles and inclusion proofs, and verifies the stored audit log
 * daily.
 */

import { AlthingError } from "#crypto/error.ts";
import { logKeyOf, noteOf, witnessKeyOf } from "#protocols/audit/witnessing/keys.ts";
import type { CosignedHead, MemberKeys } from "#protocols/audit/witnessing/messages.ts";
import { writeBundleHeader } from "#src/audit/bundle/bundleHeader.ts";
import { formatEntryProof } from "#src/audit/bundle/entryProof.ts";
import type { Entry } from "#src/audit/entry.ts";
import { ambiguity, membersNamed } from "#src/audit/memberNames.ts";
import { formatPolicy } from "#src/audit/notes/policy.ts";
import { inclusionProof } from "#src/audit/tree/proofs.ts";
import { actorOf, type CallContext } from "../../api/call.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type {
	AuditProofService,
	CheckpointView,
	MemberChoice,
	VerificationView,
	WitnessingView,
} from "../../api/compliance/auditProofs.ts";
import type { CheckView } from "../../api/compliance/automaticChecks.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import type { DoctorReport } from "../../api/operations/node.ts";
import { noSuchEntry } from "../../store/auditLog/journalLog.ts";
import { CheckWatch, type OnProgress, reportedByWatch } from "../checkWatch.ts";
import { alarmView, witnessingChecks } from "./alarms.ts";
import { Checkpoints, type CheckpointsOptions } from "./checkpoints.ts";
import { verifyStoredLog } from "./storedLog.ts";
import { type PartialVerification, partAfter } from "./verificationPlan.ts";

const HOUR_MS = 3_600_000;
/** Soon enough for a node that never runs for an hour, and late enough not to slow its start. */
const FIRST_LOOK_MS = 10 * 60_000;
const VERIFY_EVERY_MS = 24 * HOUR_MS;
/** A page of leaves ends with the block that exceeds this many characters. */
const PAGE_CHARACTERS = 2 ** 22;

export class AuditProofs implements AuditProofService {
	readonly checkpoints: Checkpoints;
	/** Watches this verification, and the node's other automatic checks. */
	readonly watch: CheckWatch;
	readonly #options: CheckpointsOptions;
	readonly #log: AuditLog;
	readonly #stopping = new AbortController();
	readonly #first = setTimeout(() => void this.#verifyWhenDue(), FIRST_LOOK_MS);
	readonly #hourly = setInterval(() => void this.#verifyWhenDue(), HOUR_MS);
	readonly #inTurn = oneAtATime();
	#verifying: Promise<VerificationView> | undefined;

	private constructor(options: CheckpointsOptions, checkpoints: Checkpoints) {
		this.checkpoints = checkpoints;
		this.watch = new CheckWatch(options.log);
		this.#options = options;
		this.#log = options.store.audit;
	}

	static async open(options: CheckpointsOptions): Promise<AuditProofs> {
		return new AuditProofs(options, await Checkpoints.open(options));
	}

	async stop(): Promise<void> {
		clearTimeout(this.#first);
		clearInterval(this.#hourly);
		this.#stopping.abort();
		await this.#inTurn(() => {});
		await this.checkpoints.stop();
	}

	/**
	 * Returns the current checkpoint of this node's log, or the last one that it cosigned for a member.
	 * @throws AlthingError `audit.log_not_found`, `audit.ambiguous`
	 */
	async checkpoint({ member }: MemberChoice): Promise<CheckpointView> {
		const { self, cosigned } = this.checkpoints.state;
		const peer = this.#keysOf(member).member;
		if (peer === self) return this.#view(await this.checkpoints.current());
		const head = cosigned.get(peer);
		if (head === undefined) throw noLog();
		return this.#view({ head, cosignatures: [] });
	}

	/**
	 * Returns the witness policy for a log, with all other members as witnesses.
	 * @throws AlthingError `audit.log_not_found`, `audit.ambiguous`, `audit.not_ready`
	 */
	async policy({ member }: MemberChoice): Promise<{ policy: string }> {
		const { checkpoints } = this;
		const { state, electorate, required } = checkpoints;
		// Members' keys arrive with their cosignatures.
		if (electorate.members.some((peer) => !state.keys.has(peer))) await checkpoints.current();
		const log = this.#keysOf(member);
		const witnesses = electorate.members
			.flatMap((peer) => (peer === log.member ? [] : (state.keys.get(peer) ?? [])))
			.map((keys) => ({ key: witnessKeyOf(keys), owner: checkpoints.organizationOf(keys.member) }));
		if (witnesses.length < required) {
			throw new AlthingError(
				"audit.not_ready",
				`A policy needs the keys of ${required} witnesses, but this node knows ${witnesses.length}. Try again when more members are connected.`,
			);
		}
		const owner = checkpoints.organizationOf(log.member);
		return { policy: formatPolicy({ key: logKeyOf(log), owner }, witnesses, required) };
	}

	async witnesses(): Promise<WitnessingView> {
		const { state, electorate, required } = this.checkpoints;
		const peers = new Set([
			state.self,
			...electorate.members,
			...state.cosigned.keys(),
			...state.alarms.keys(),
		]);
		const logs = [...peers].map((peer) => {
			const self = peer === state.self;
			const organization = this.checkpoints.organizationOf(peer);
			const alarm = state.alarms.get(peer);
			return {
				peer,
				organization,
				self,
				member: electorate.members.includes(peer),
				cosignedSize: (self ? this.#witnessed()?.head : state.cosigned.get(peer))?.size ?? 0,
				...(alarm && { alarm: alarmView(alarm, organization) }),
			};
		});
		return { size: this.#log.size, signedSize: state.signed?.size ?? 0, required, logs };
	}

	async doctorChecks(): Promise<DoctorReport["checks"]> {
		const checks = [
			...witnessingChecks(await this.witnesses(), this.checkpoints.lacksWitnesses),
			...this.watch.doctorChecks(),
		];
		const last = await this.#lastVerification();
		if (last === undefined || last.facts.holds) return checks;
		const detail = `the verification of ${last.time} found ${last.facts.flaw}`;
		return [
			...checks,
			{ name: "audit entries", state: "failed", detail, remedy: "run `althing audit verify` for details" },
		];
	}

	checks(): CheckView[] {
		return this.watch.list();
	}

	/**
	 * Logs an export and returns the bundle's header. The entries follow from {@link leaves}.
	 * @throws AlthingError `audit.not_found`, `audit.unsigned`
	 */
	async export(
		asked: { from: number; to?: number | undefined; knownSizes: readonly number[] },
		{ caller }: Pick<CallContext, "caller">,
	) {
		const { from, knownSizes } = asked;
		const checkpoint = await this.#covering(asked.to ?? Math.max(from + 1, this.#log.size), knownSizes);
		const to = asked.to ?? checkpoint.size;
		requireSigned(Math.max(from + 1, to), checkpoint);
		const header = await writeBundleHeader(this.#log, checkpoint, { from, to }, knownSizes);
		await this.#log.append({ type: "log.exported", actor: actorOf(caller), facts: { from, to } });
		return { header, to, checkpoint };
	}

	/**
	 * Returns the first few MiB of this range of leaves, one per line.
	 * @throws AlthingError `audit.not_found`
	 */
	async leaves({ from, to }: { from: number; to: number }): Promise<{ lines: string; next: number }> {
		if (to > this.#log.size) throw noSuchEntry(to - 1, this.#log.size);
		const utf8 = new TextDecoder();
		let [lines, next] = ["", from];
		for await (const leaves of this.#log.leaves(from, to)) {
			for (const leaf of leaves) lines += `${utf8.decode(leaf)}\n`;
			next += leaves.length;
			if (lines.length >= PAGE_CHARACTERS) break;
		}
		return { lines, next };
	}

	/** Throws `audit.not_found`, `audit.unsigned`. */
	async prove({ index }: { index: number }): Promise<{ proof: string; checkpoint: CheckpointView }> {
		const [leaf] = (await Array.fromAsync(this.#log.leaves(index, index + 1))).flat();
		if (leaf === undefined) throw noSuchEntry(index, this.#log.size);
		const checkpoint = await this.#covering(index + 1, []);
		requireSigned(index + 1, checkpoint);
		const hashes = await inclusionProof(this.#log, index, checkpoint.size);
		return { proof: formatEntryProof({ leaf, index, hashes, note: checkpoint.note }), checkpoint };
	}

	/** Verifies the whole stored log and logs the result. Concurrent callers share one pass. */
	verify(): Promise<VerificationView> {
		this.#verifying ??= this.#watched((onProgress) => this.#verify(undefined, onProgress)).finally(() => {
			this.#verifying = undefined;
		});
		return this.#verifying;
	}

	#watched<T>(check: (onProgress: OnProgress) => Promise<T>): Promise<T> {
		return this.#inTurn(() => this.watch.run("log", check, this.#stopping.signal));
	}

	async #verify(partial: PartialVerification | undefined, onProgress: OnProgress): Promise<VerificationView> {
		const { self, signed, alarms } = this.checkpoints.state;
		const key = logKeyOf(this.#keysOf(self));
		const { signal } = this.#stopping;
		let found = await verifyStoredLog({ log: this.#log, key, signed, partial, signal, onProgress });
		const alarm = alarms.get(self);
		if (found.holds && alarm !== undefined) {
			const { reason, message, remedy } = alarmView(alarm, this.#options.organization);
			const code = reason === "rollback" ? "audit.rolled_back" : "audit.forked";
			found = { ...found, holds: false, flaw: { code, message: `${message} ${remedy}` } };
		}
		if (found.flaw !== undefined) this.#options.log.error({ code: found.flaw.code }, found.flaw.message);
		await this.#log.append({ type: "log.verified", facts: { ...found, flaw: found.flaw?.code, partial } });
		return found;
	}

	async #verifyWhenDue(): Promise<void> {
		await this.#watched(async (onProgress) => {
			const last = await this.#lastVerification();
			// A time in the future, from a clock that was wrong, must not suspend the verification until then.
			const ageMs = last === undefined ? Infinity : Math.abs(Date.now() - Date.parse(last.time));
			if (ageMs > VERIFY_EVERY_MS - HOUR_MS) await this.#verify(partAfter(last?.facts), onProgress);
		}).catch(reportedByWatch);
	}

	/** Returns the latest verification, unless the node was restored since. */
	async #lastVerification(): Promise<Entry<"log.verified"> | undefined> {
		const [last] = await this.#log.latest(1, { types: ["log.verified", "backup.restored"] });
		return last?.type === "log.verified" ? last : undefined;
	}

	/**
	 * Returns the current checkpoint. If it lacks a quorum, returns the last one that had a quorum, provided
	 * that it is large enough.
	 */
	async #covering(size: number, knownSizes: readonly number[]): Promise<CheckpointView> {
		if (size > this.#log.size) throw noSuchEntry(size - 1, this.#log.size);
		const current = await this.checkpoints.current(size);
		const witnessed = this.#witnessed();
		const serves = witnessed !== undefined && witnessed.head.size >= Math.max(size, ...knownSizes);
		return this.#view(
			serves && current.cosignatures.length < this.checkpoints.required ? witnessed : current,
		);
	}

	/** Returns the last witnessed checkpoint, unless membership changes have left it without a quorum. */
	#witnessed(): CosignedHead | undefined {
		const { state, electorate, required } = this.checkpoints;
		const counting = state.witnessed?.cosignatures.filter(({ keys }) =>
			electorate.members.includes(keys.member),
		);
		return (counting?.length ?? 0) >= required ? state.witnessed : undefined;
	}

	#view({ head, cosignatures }: CosignedHead): CheckpointView {
		const { required } = this.checkpoints;
		return { size: head.size, note: noteOf(head, cosignatures), cosignatures: cosignatures.length, required };
	}

	/** An organization's name resolves to its current node in preference to a former one. */
	#keysOf(member = this.checkpoints.state.self): MemberKeys {
		const { state, electorate } = this.checkpoints;
		const known = [...new Set([...electorate.members, ...state.keys.keys()])].map((peer) => ({
			peer,
			organization: this.checkpoints.organizationOf(peer),
			about: `${state.cosigned.get(peer)?.size ?? 0} log entries witnessed here`,
		}));
		const found = membersNamed(known, member);
		const present = found.filter(({ peer }) => electorate.members.includes(peer));
		// A member must not hide a former one's log by using its short id as a name.
		const isName = found.every(({ organization }) => organization === member);
		const named = isName && present.length > 0 ? present : found;
		if (named.length > 1) throw new AlthingError("audit.ambiguous", ambiguity(member, named));
		const peer = named[0]?.peer ?? member;
		const keys = state.keys.get(peer);
		if (keys === undefined) throw noLog();
		return keys;
	}
}

function requireSigned(size: number, checkpoint: CheckpointView): void {
	if (size <= checkpoint.size) return;
	throw new AlthingError(
		"audit.unsigned",
		`This node signs nothing beyond its first ${checkpoint.size} entries, because its log contradicts itself. Run \`althing audit witnesses\` to see how to recover.`,
	);
}

function noLog(): AlthingError {
	return new AlthingError(
		"audit.log_not_found",
		"This node has not witnessed that member's log. Run `althing audit witnesses` to list the logs that it has witnessed.",
	);
}

/** A participant's phases 0 to 2: keys, verifiable sharing, masked input. */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import { columnOf, rowOf } from "#crypto/encoding/columns.ts";
import { AlthingError } from "#crypto/error.ts";
import { openEach, sealEach } from "#crypto/primitives/aeadEach.ts";
import { type AgreementKey, agreeWithEach, generateAgreementKey } from "#crypto/primitives/keyAgreement.ts";
import {
	type CommittedShare,
	checkShare,
	checkUnsealed,
	committedShares,
	type DealtShare,
	type DealtSharing,
	dealShares,
	SEALED_SHARE_BYTES,
	type SealedShare,
	SHARE_BYTES,
	type UnsealedShare,
} from "#crypto/sharing/verifiableSharing.ts";
import type { PeerId } from "../../contract.ts";
import { decodeMembers, encodeMembers } from "../../memberSet.ts";
import {
	bundleFlaw,
	bundleLeaf,
	maskMates,
	neighbourhoodOf,
	provesPart,
	type Roster,
	rosterMates,
	type Sharing,
	shareSetHashOf,
	shownRoster,
	TAG_BYTES,
} from "../cohort/cohort.ts";
import { countNeeded } from "../cohort/roundNeeds.ts";
import { validatedNorm } from "../configuration/validationRules.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import type { Advert, Bundle, Complaint, InputMeta, MessageOf, OpenedShare } from "../wire/messages.ts";
import {
	channelKeys,
	edgeTags,
	ONLY_NONCE,
	pairKeysOf,
	pairSeeds,
	sealedData,
	seedCommitment,
	sharingContext,
	sharingContexts,
	vectorHash,
} from "../wire/sessionId.ts";
import { canonical, isAuthentic, signStatement } from "../wire/statements.ts";
import { DirectShares, sendDirectShares } from "./directShares.ts";
import type { HeldSecrets } from "./heldSession.ts";
import { HeldShares } from "./heldShares.ts";
import { type MaskedInput, type Masks, masksOf, requireInput } from "./masking.ts";

const MASK_WORK = "mask";

/** A neighbor's sharing with this node's share of it. `index` is 0 if this node holds no share. */
interface ShownShare extends SealedShare {
	readonly bundle: Bundle;
}

interface CommittedSealed {
	readonly share: ShownShare;
	readonly committed: CommittedShare;
}

interface Keys {
	readonly mask: AgreementKey;
	readonly channel: AgreementKey;
	readonly advert: Advert;
}

export class Contributor {
	/** This node's own verified view of U2; set once. */
	sharing: Sharing | undefined;
	/** The packed masked input y_u. */
	packed: Uint8Array | undefined;
	meta: InputMeta | undefined;
	/** Whether x_u satisfies the round's norm bound, if there is one. */
	isWithinBound = false;
	/** The caller's input, until it is masked. */
	#given: Uint32Array | MaskedInput | undefined;
	/** The keys of the masks in y_u. */
	#masks: Masks | undefined;
	/** Whether the coordinator has confirmed the input. If so, a survivor set without it is refused. */
	acknowledged = false;
	/** The keys that later fast sessions start from, by roster member, if the configuration asks for them. */
	pairKeys: ReadonlyMap<PeerId, Uint8Array> | undefined;

	readonly #context: Context;
	/** Whether the iteration is over. */
	#retired = false;
	#keys: Keys | undefined;
	/** Whether the coordinator has asked for keys. */
	#called = false;
	/** In buffered rounds, the model version of the pending contribution. */
	#version: number | undefined;
	#roster: Roster | undefined;
	#selfSeed: Uint8Array | undefined;
	#bundle: MessageOf<"bundle"> | undefined;
	/** This node's own sharing, kept until the complaints are over. */
	#dealt: DealtSharing | undefined;
	/** The decryption key for each dealer's share, until that share arrives. */
	readonly #openingKeys = new Map<PeerId, Uint8Array>();
	readonly #pairSeeds = new Map<PeerId, Uint8Array>();
	readonly #bundles = new Map<PeerId, Bundle>();
	/** The dealers whose sharings arrived, valid or not. */
	readonly #dealers = new Set<PeerId>();
	/** The sharings that dealers sent themselves, until the share set is accepted. */
	readonly #direct: DirectShares;
	readonly #held: HeldShares;
	readonly #complaints = new Map<PeerId, Complaint>();
	readonly #opened = new Map<PeerId, OpenedShare>();
	#inputGiven = false;
	#isAbsent = false;
	#publicPart: Uint8Array | undefined;
	#partSent = false;

	constructor(context: Context) {
		this.#context = context;
		this.#direct = new DirectShares(context);
		this.#held = new HeldShares(context.graph.holdersOf(context.self).length);
	}

	/** The root of the roster that this node was shown. */
	get rosterRoot(): Uint8Array | undefined {
		return this.#roster?.rosterRoot;
	}

	get selfSeed(): Uint8Array | undefined {
		return this.#selfSeed;
	}

	/** s_uv towards a mate. */
	pairSeedTo(mate: PeerId): Uint8Array | undefined {
		return this.#pairSeeds.get(mate);
	}

	/** This node's verified share of a dealer's secrets. */
	heldShareOf(dealer: PeerId): DealtShare | undefined {
		return this.#held.get(dealer);
	}

	/** The secrets and shares needed for unmasking, or undefined if this node is not part of the session. */
	get secrets(): HeldSecrets | undefined {
		const { sharing } = this;
		if (sharing === undefined) return undefined;
		return { sharing, selfSeed: this.#selfSeed, pairSeeds: this.#pairSeeds, shares: this.#held };
	}

	/** Restores stored secrets after a restart. They suffice to unmask, but not to contribute again. */
	restore({ sharing, selfSeed, pairSeeds, shares }: HeldSecrets): void {
		this.sharing = sharing;
		this.#roster = sharing.roster;
		this.#selfSeed = selfSeed;
		for (const [mate, seed] of pairSeeds) this.#pairSeeds.set(mate, seed);
		for (const [dealer, share] of shares) this.#held.keep(dealer, share);
		this.#inputGiven = true;
	}

	/** Stops contributing. An accepted proposal can still be unmasked. */
	retire(): void {
		this.#retired = true;
	}

	/** Releases the input vectors, which are large for large models. */
	dropVectors(): void {
		this.packed = undefined;
		this.#given = undefined;
		this.#masks = undefined;
	}

	/** Moves this session's input out, for use in another session. */
	takeInput(): Uint32Array | MaskedInput | undefined {
		const { packed, isWithinBound } = this;
		const given = this.#given;
		const masks = this.#masks;
		this.dropVectors();
		return given ?? (packed && masks && { packed, isWithinBound, ...masks });
	}

	/** Answers the call for keys. */
	advertise(message: MessageOf<"open">, out: Outbox): void {
		const { config, sidPre, coordinator } = this.#context;
		if (!equalBytes(message.sidPre, sidPre)) {
			out.fault(
				coordinator,
				"session_mismatch",
				`${coordinator} opened round ${config.round} with a different model, configuration or cohort than this node has.`,
			);
			return;
		}
		this.#called = true;
		this.#sendKeys(out);
	}

	/** Buffered rounds: marks a contribution as ready, and joins as soon as the session is open. */
	offer(version: number, out: Outbox): void {
		this.#version = version;
		if (this.#called) this.#sendKeys(out);
	}

	#sendKeys(out: Outbox): void {
		const { config, sidPre, coordinator, selected } = this.#context;
		if (this.#retired || this.#roster !== undefined || !selected.includes(config.self.peer)) return;
		if (config.buffer !== undefined && this.#version === undefined) return;
		if (this.#keys === undefined) {
			out.output({ kind: "phase", phase: "advertise" });
			const mask = generateAgreementKey(config.random);
			const channel = generateAgreementKey(config.random);
			const advert = signStatement<Advert>(config.self, {
				kind: "advert",
				sidPre,
				maskKey: mask.publicKey,
				channelKey: channel.publicKey,
				...(config.buffer === undefined ? {} : { version: this.#version }),
			});
			this.#keys = { mask, channel, advert };
		}
		out.send(coordinator, { kind: "keys", advert: this.#keys.advert });
	}

	/** Checks the roster and shares this node's secrets among its members. */
	share(message: MessageOf<"roster">, out: Outbox): void {
		const { config, sidPre, coordinator, headers, members } = this.#context;
		const { header } = message;
		if (header.author !== coordinator || !headers.note(header, sidPre, members, out)) return;
		if (this.#roster !== undefined) {
			if (this.#bundle !== undefined && equalBytes(header.rosterRoot, this.#roster.rosterRoot)) {
				out.send(coordinator, this.#bundle);
			}
			return;
		}
		const roster = this.#checkedRoster(message, out);
		const keys = this.#keys;
		if (roster === undefined) return;
		// A restarted member has also signed earlier keys, which its new shares and masks would not match.
		const own = roster.adverts.get(config.self.peer);
		if (keys === undefined || own === undefined || !equalBytes(canonical(own), canonical(keys.advert)))
			return;
		this.#roster = roster;
		out.output({ kind: "phase", phase: "share" });
		this.#bundle = this.#deal(roster, keys);
		// These go first, so that they usually arrive before the coordinator's list.
		sendDirectShares(this.#context, roster, this.#bundle, out);
		out.send(coordinator, this.#bundle);
	}

	#checkedRoster(message: MessageOf<"roster">, out: Outbox): Roster | undefined {
		const { config, sidPre, coordinator, graph, self, admission } = this.#context;
		try {
			const roster = shownRoster(message, self, graph, sidPre, admission, countNeeded(config).roster);
			if (equalBytes(roster.rosterRoot, message.header.rosterRoot)) return roster;
			out.fault(
				coordinator,
				"bad_roster",
				`${coordinator} sent a roster that does not match the one it signed.`,
			);
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			// The coordinator checks every advert before forwarding it, so it is to blame for a bad one.
			out.fault(coordinator, "bad_roster", `${coordinator} sent a bad roster. ${error.message}`);
		}
		return undefined;
	}

	#deal(roster: Roster, keys: Keys): MessageOf<"bundle"> {
		const { config, graph } = this.#context;
		const { self, random } = config;
		const holders = graph.holdersOf(self.peer);
		const sealingKeys = this.#agreeOnSecrets(roster, keys);
		const selfSeed = random(32);
		const commitment = seedCommitment(roster.sid, self.peer, selfSeed);
		const secret = new Uint8Array(64);
		secret.set(selfSeed);
		secret.set(keys.mask.secret, 32);
		const data = sealedData(roster.sid, self.peer, holders);
		const dealt = dealShares({
			secret,
			holders: holders.length,
			threshold: roster.threshold,
			context: sharingContext(roster.sid, self.peer),
			seedCommitment: commitment,
			random,
			seal: (plain) =>
				sealEach(
					holders.map((holder) => sealingKeys.get(holder)),
					ONLY_NONCE,
					plain,
					data,
				).bytes,
		});
		secret.fill(0);
		// These keys share a buffer with keys that are kept.
		for (const sealing of sealingKeys.values()) sealing.fill(0);
		this.#selfSeed = selfSeed;
		this.#dealt = dealt;
		const bundle = signStatement<Bundle>(self, {
			kind: "bundle",
			sid: roster.sid,
			root: dealt.root,
			seedCommitment: commitment,
			response: dealt.response,
			edgeTags: this.#edgeTags(roster),
		});
		this.#bundles.set(self.peer, bundle);
		return { kind: "bundle", bundle, leaves: dealt.leaves, sealed: dealt.sealed };
	}

	/** Returns the edge tags in mate order, with zeros for a mate that is not on the roster. */
	#edgeTags({ sid, graph }: Roster): Uint8Array {
		const { self } = this.#context;
		const all = new Uint8Array(TAG_BYTES * graph.matesOf(self).length);
		const tags = edgeTags(sid, [...this.#pairSeeds.values()]);
		for (const [i, mate] of [...this.#pairSeeds.keys()].entries())
			all.set(rowOf(tags, i), graph.mateIndex(self, mate) * TAG_BYTES);
		return all;
	}

	/**
	 * Runs key agreement with all holders and mates on the roster.
	 * @returns the encryption key for each holder's share
	 */
	#agreeOnSecrets(roster: Roster, keys: Keys): Map<PeerId, Uint8Array> {
		const { self, graph } = this.#context;
		const holders = graph.holdersOf(self).flatMap((holder) => roster.adverts.get(holder) ?? []);
		const publicKeys = holders.map(({ channelKey }) => channelKey);
		const shared = agreeWithEach(keys.channel.secret, publicKeys);
		const sealingKeys = new Map<PeerId, Uint8Array>();
		const authors = holders.map(({ author }) => author);
		for (const [i, { sealing, opening }] of channelKeys(roster.sid, shared, self, authors).entries()) {
			const author = authors[i] as PeerId;
			sealingKeys.set(author, sealing);
			this.#openingKeys.set(author, opening);
		}
		if (this.#context.config.keepsPairKeys) this.pairKeys = pairKeysOf(roster.sid, shared, authors);
		const mates = rosterMates(roster, self).map((peer) => ({
			peer,
			maskKey: (roster.adverts.get(peer) as Advert).maskKey,
		}));
		for (const [mate, seed] of pairSeeds(roster.sid, keys.mask.secret, self, mates))
			this.#pairSeeds.set(mate, seed);
		return sealingKeys;
	}

	keepDirectShare(message: MessageOf<"directShare">, from: PeerId): void {
		if (this.sharing === undefined) this.#direct.keep(message, from);
	}

	/** Verifies the listed shares that their dealers sent, and asks the coordinator for the rest. */
	verifyListed(message: MessageOf<"shareList">, out: Outbox): void {
		const { coordinator } = this.#context;
		const { sid } = message;
		if (this.#roster === undefined || this.sharing !== undefined || !equalBytes(sid, this.#roster.sid))
			return;
		const matched = this.#direct.match(message);
		if (matched === undefined) {
			out.fault(coordinator, "bad_shares", `${coordinator} sent a list of sharings of the wrong length.`);
			return;
		}
		const { dealt, missing } = matched;
		this.verifyShares({ kind: "shares", sid, dealers: dealt.length + missing.length, dealt }, out);
		const dealers = missing.filter((dealer) => !this.#dealers.has(dealer));
		if (dealers.length > 0) out.send(coordinator, { kind: "missingShares", sid, dealers });
	}

	/** Verifies the shares dealt to this node and acknowledges them, or complains. */
	verifyShares(message: MessageOf<"shares">, out: Outbox): void {
		const { coordinator } = this.#context;
		const roster = this.#roster;
		if (roster === undefined || this.#bundle === undefined || !equalBytes(message.sid, roster.sid)) return;
		if (this.#bundles.size === 1) out.output({ kind: "phase", phase: "verify" });
		const { graph, self } = this.#context;
		const shown = message.dealt.map(({ bundle, sealed, path }) => ({
			bundle,
			root: bundle.root,
			holders: graph.holdersOf(self).length,
			index: graph.holderIndex(bundle.author, self) + 1,
			sealed,
			path,
		}));
		const sealed: CommittedSealed[] = [];
		for (const [i, committed] of committedShares(shown).entries()) {
			const share = shown[i] as ShownShare;
			if (this.#takeSharing(roster, share, committed !== undefined, out) && committed !== undefined)
				sealed.push({ share, committed });
		}
		this.#keepShares(roster, sealed, out);
		// In a large cohort, the shares arrive in several messages.
		for (const { bundle } of message.dealt) this.#dealers.add(bundle.author);
		if (this.#dealers.size < message.dealers) return;
		out.send(coordinator, { kind: "ack", sid: roster.sid, complaints: [...this.#complaints.values()] });
	}

	/**
	 * @param isCommitted whether the encrypted share matches the sharing's commitment for this node
	 * @returns whether the sharing is new and valid
	 */
	#takeSharing(roster: Roster, { bundle, index }: ShownShare, isCommitted: boolean, out: Outbox): boolean {
		const { config, coordinator } = this.#context;
		const dealer = bundle.author;
		if (dealer === config.self.peer) return false;
		const known = this.#bundles.get(dealer);
		if (known !== undefined && equalBytes(canonical(known), canonical(bundle))) return false;
		const flaw = bundleFlaw(bundle, roster);
		if (flaw !== undefined) {
			out.fault(coordinator, "bad_shares", `${coordinator} passed on a bad sharing of ${dealer}: ${flaw}.`);
			return false;
		}
		if (known !== undefined) {
			out.fault(dealer, "equivocation", `${dealer} signed two different sharings in one session.`, [
				canonical(known),
				canonical(bundle),
			]);
			return false;
		}
		// For a mate whose shares go to others, only the edge tag matters.
		if (index > 0 && !isCommitted) {
			// The coordinator altered it. A complaint would make the dealer reveal an honest holder's share.
			out.fault(
				coordinator,
				"bad_shares",
				`${coordinator} altered the share that ${dealer} encrypted for this node.`,
			);
			return false;
		}
		this.#bundles.set(dealer, bundle);
		return true;
	}

	/** Keeps the shares that verify, and complains about the others. */
	#keepShares(roster: Roster, sealed: readonly CommittedSealed[], out: Outbox): void {
		const { sid, threshold } = roster;
		const dealers = sealed.map(({ share }) => share.bundle.author);
		const unsealed = this.#unsealed(
			sid,
			dealers,
			sealed.map(({ share }) => share.sealed),
		);
		const contexts = sharingContexts(sid, dealers);
		const claims = sealed.map(({ share: { bundle, root, holders, index }, committed }, i): UnsealedShare => {
			// A share that does not decrypt is treated like an invalid one.
			const plain = unsealed[i] ?? new Uint8Array();
			const [share, salt] = [plain.subarray(0, SHARE_BYTES), plain.subarray(SHARE_BYTES)];
			const { response, seedCommitment } = bundle;
			const context = rowOf(contexts, i);
			return { context, root, response, seedCommitment, threshold, holders, index, share, salt, committed };
		});
		for (const [i, isSound] of checkUnsealed(claims).entries()) {
			const dealer = dealers[i] as PeerId;
			const { index, share, salt, committed } = claims[i] as UnsealedShare;
			if (isSound) this.#held.keep(dealer, { index, share, salt, proof: committed.proof });
			else {
				const complaint = signStatement<Complaint>(this.#context.config.self, {
					kind: "complaint",
					sid,
					dealer,
				});
				this.#complaints.set(dealer, complaint);
				out.fault(dealer, "bad_share", `${dealer} sent this node a share that does not verify.`);
			}
		}
	}

	/** Decrypts each dealer's share and salt, and erases the key. Failures yield undefined. */
	#unsealed(
		sid: Uint8Array,
		dealers: readonly PeerId[],
		sealed: readonly Uint8Array[],
	): (Uint8Array | undefined)[] {
		const keys = dealers.map((dealer) => this.#openingKeys.get(dealer));
		const data = sealedData(sid, dealers, this.#context.self);
		const unsealed = openEach(keys, ONLY_NONCE, columnOf(sealed, SEALED_SHARE_BYTES), data);
		for (const key of keys) key?.fill(0);
		for (const dealer of dealers) this.#openingKeys.delete(dealer);
		return unsealed;
	}

	/**
	 * Reveals the shares of holders that signed a complaint, but at most f of them, so that the revealed shares
	 * stay below the threshold.
	 */
	answerComplaints(message: MessageOf<"openRequest">, out: Outbox): void {
		const { config, coordinator } = this.#context;
		const roster = this.#roster;
		if (roster === undefined || this.sharing !== undefined) return;
		for (const complaint of message.complaints) {
			const { author, dealer, sid } = complaint;
			if (dealer !== config.self.peer || !equalBytes(sid, roster.sid) || !isAuthentic(complaint)) continue;
			const position = roster.graph.holderIndex(dealer, author);
			const share = position < 0 ? undefined : this.#dealt?.shareOf(position + 1);
			if (share === undefined || this.#opened.has(author)) continue;
			if (this.#opened.size >= config.electorate.corruption) continue;
			const opened = signStatement<OpenedShare>(config.self, {
				kind: "openedShare",
				sid: roster.sid,
				holder: author,
				share: share.share,
				salt: share.salt,
				proof: share.proof,
			});
			this.#opened.set(author, opened);
		}
		out.send(coordinator, { kind: "openShares", opened: [...this.#opened.values()] });
	}

	/** Accepts U2 if this node can hold a share of every member in it, and asks the caller for the input. */
	acceptShareSet(message: MessageOf<"shareSet">, out: Outbox): void {
		const { config, sidPre, coordinator, headers, members, graph } = this.#context;
		const { header } = message;
		const roster = this.#roster;
		const cohort = decodeMembers(graph.members, message.cohort) ?? [];
		if (roster === undefined || this.#bundle === undefined || !equalBytes(header.sid, roster.sid)) return;
		if (header.author !== coordinator || !headers.note(header, sidPre, members, out)) return;
		if (this.sharing !== undefined) {
			if (!equalBytes(this.sharing.shareSetHash, header.shareSetHash)) return;
			if (this.#isAbsent) this.absent(out);
			this.#sendInput(out);
			return;
		}
		const bundles = new Map([...this.#bundles].filter(([dealer]) => graph.isIn(message.cohort, dealer)));
		const sharing = { roster, cohort, bundles, shareSetHash: header.shareSetHash };
		const flaw = this.#shareSetFlaw(sharing, message);
		if (flaw !== undefined) {
			// A member left out of U2 may simply have missed the sharings.
			if (cohort.includes(config.self.peer)) {
				out.fault(coordinator, "bad_share_set", `${coordinator} sent an unacceptable share set: ${flaw}.`);
			}
			return;
		}
		this.sharing = sharing;
		// The complaint phase is over, so the dealt shares can be dropped.
		this.#dealt = undefined;
		this.#direct.clear();
		if (this.#retired || !cohort.includes(config.self.peer)) return;
		out.output({ kind: "phase", phase: "input" });
		out.output({ kind: "input_wanted", sid: roster.sid, cohort });
	}

	#shareSetFlaw(
		{ roster, cohort, bundles }: Sharing,
		{ header, cohort: bits, root, proof, opened }: MessageOf<"shareSet">,
	): string | undefined {
		const { config, graph, self } = this.#context;
		if (cohort.length < config.minimumSurvivors) return "it has too few members";
		const listed = encodeMembers(graph.members, roster.members);
		if (bits.some((byte, i) => (byte & ~(listed[i] as number)) !== 0))
			return "it has members that are not in the roster";
		for (const dealer of neighbourhoodOf(graph, self)) {
			if (!graph.isIn(bits, dealer)) continue;
			const bundle = this.#bundles.get(dealer);
			if (bundle === undefined) return `this node never saw the sharing of ${dealer}`;
			if (this.#held.has(dealer) || graph.holderIndex(self, dealer) < 0) continue;
			const answer = opened.find(({ author, holder }) => author === dealer && holder === self);
			const share = answer && soundOpenedShare(roster, bundle, answer);
			if (share === undefined)
				return `it includes ${dealer}, whose share for this node is bad and was not opened`;
			this.#held.keep(dealer, share);
		}
		if (!equalBytes(header.shareSetHash, shareSetHashOf(roster.sid, bits, root)))
			return "it is not the one that was signed";
		return provesPart(graph, neighbourhoodOf(graph, self), bundles, bundleLeaf, {
			root,
			proof,
		})
			? undefined
			: "its sharings differ from the ones this node was shown";
	}

	/** Reports that there is no input yet. A later one is still accepted if it arrives in time. */
	absent(out: Outbox): void {
		if (this.sharing === undefined || this.#inputGiven) return;
		this.#isAbsent = true;
		out.send(this.#context.coordinator, { kind: "absent", sid: this.sharing.roster.sid });
	}

	/**
	 * Masks the caller's vector, or remasks an input from another session. `publicPart` is sent unmasked.
	 * @throws AlthingError `aggregation.not_wanted` | `aggregation.bad_input`
	 */
	provideInput(input: Uint32Array | MaskedInput, publicPart: Uint8Array | undefined, out: Outbox): void {
		const { config } = this.#context;
		const sharing = this.sharing;
		const selfSeed = this.#selfSeed;
		if (
			sharing === undefined ||
			selfSeed === undefined ||
			this.#inputGiven ||
			!sharing.cohort.includes(config.self.peer)
		) {
			throw new AlthingError(
				"aggregation.not_wanted",
				"No input is wanted now; provide it once, after the output input_wanted.",
			);
		}
		if (input instanceof Uint32Array) requireInput(input, config);
		if (publicPart?.length !== config.publicBytes) {
			throw new AlthingError(
				"aggregation.bad_input",
				`The input's public part has ${publicPart?.length ?? 0} bytes, but the session requires ${config.publicBytes ?? 0}.`,
			);
		}
		this.#publicPart = publicPart;
		this.#inputGiven = true;
		this.#isAbsent = false;
		const { sid } = sharing.roster;
		const { self } = this.#context;
		const seeds = maskMates(sharing, self).map(
			(mate) => [mate, this.#pairSeeds.get(mate) as Uint8Array] as const,
		);
		this.#masks = masksOf(sid, self, selfSeed, seeds);
		const { add, subtract } = this.#masks;
		const { length, modulusBits, screening } = config;
		const ring = { length, modulusBits };
		this.#given = input;
		if (input instanceof Uint32Array) {
			this.isWithinBound =
				screening !== undefined && validatedNorm(input, screening, modulusBits) <= screening.normBound;
			out.work(MASK_WORK, { kind: "mask", values: input, add, subtract, ...ring });
			return;
		}
		this.isWithinBound = input.isWithinBound;
		// Replace the other session's masks with this session's.
		const replaced = { add: [...add, ...input.subtract], subtract: [...subtract, ...input.add] };
		out.work(MASK_WORK, { kind: "mask", values: input.packed, ...replaced, ...ring });
	}

	/** Signs and sends the masked input. */
	completed(result: AggregationTaskResult, out: Outbox): void {
		const sharing = this.sharing;
		if (result.kind !== "mask" || sharing === undefined || this.#selfSeed === undefined) return;
		const { sid } = sharing.roster;
		const { shareSetHash } = sharing;
		this.packed = result.packed;
		this.#given = undefined;
		this.meta = signStatement<InputMeta>(this.#context.config.self, {
			kind: "input",
			sid,
			shareSetHash,
			inputHash: result.hash,
			...(this.#publicPart === undefined ? {} : { publicHash: vectorHash(this.#publicPart) }),
		});
		this.#sendInput(out);
	}

	/** Resends the input at the coordinator's request. */
	sendAgain(out: Outbox): void {
		if (this.meta === undefined || this.packed === undefined) return;
		out.send(this.#context.coordinator, { kind: "input", meta: this.meta }, this.packed);
	}

	#sendInput(out: Outbox): void {
		if (this.meta === undefined || this.packed === undefined || this.acknowledged) return;
		const { coordinator, members, self } = this.#context;
		const part = this.#publicPart;
		if (part !== undefined) {
			// Broadcast once; members that miss it request it. Retransmissions go only to the coordinator.
			for (const peer of this.#partSent ? [coordinator] : members)
				out.send(peer, { kind: "publicPart", of: "input", author: self }, part);
			this.#partSent = true;
		}
		out.send(coordinator, { kind: "input", meta: this.meta }, this.packed);
	}

	acknowledge({ sid }: MessageOf<"receipt">): void {
		if (this.meta !== undefined && equalBytes(sid, this.meta.sid)) this.acknowledged = true;
	}
}

/** Returns the public data that a dealer's shares are verified against. */
function sharingClaim(roster: Roster, { author, root, response, seedCommitment }: Bundle) {
	return {
		context: sharingContext(roster.sid, author),
		root,
		response,
		seedCommitment,
		threshold: roster.threshold,
		holders: roster.graph.holdersOf(author).length,
	};
}

/** Returns the share that a dealer opened for a holder, if it is signed and valid. */
export function soundOpenedShare(
	roster: Roster,
	bundle: Bundle,
	opened: OpenedShare,
): DealtShare | undefined {
	if (opened.author !== bundle.author || !equalBytes(opened.sid, roster.sid) || !isAuthentic(opened))
		return undefined;
	const index = roster.graph.holderIndex(opened.author, opened.holder) + 1;
	const held = { index, share: opened.share, salt: opened.salt, proof: opened.proof };
	return checkShare({ ...sharingClaim(roster, bundle), ...held }) ? held : undefined;
}

/**
 * Hooks for reading from the node and acting on it.
 * ```tsx
 * const job = useQuery("job.show", { job: id }, { on: ["job."], job: id });
 * return <Loaded query={job}>{(job) => <h2>{job.name}</h2>}</Loaded>;
 * ```
 */

import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { distinctName, shortPeer } from "../../src/audit/memberNames.ts";
import { call } from "./call.ts";
import { coalesce } from "./coalesce.ts";
import { RpcError } from "./error.ts";
import { refetchAll, subscribe } from "./events.ts";
import { may } from "./session.ts";
import type { MethodName, NodeEvent, ParamsOf, ResultOf } from "./types.ts";

const RETRY_MS = 5_000;
const TYPING_PAUSE_MS = 300;

/** A query is loading while it has neither data nor an error. It has both if a refresh failed. */
export interface Query<T> {
	readonly data: T | undefined;
	readonly error: RpcError | undefined;
	readonly refetch: () => void;
}

/** Extra triggers for refetching a query. Missed events, reconnections and user actions also trigger it. */
interface Liveness {
	/** Event type prefixes, such as `job.` or `job.state`. */
	readonly on?: readonly string[];
	/** Restricts the events to the job with this full id. */
	readonly job?: string | undefined;
	/** The polling interval, for data that changes without an event. */
	readonly everyMs?: number;
	/** Refetch only on `refetch`, for expensive queries. */
	readonly once?: boolean;
}

/**
 * Returns a method's result and keeps it current. A method that the role may not call fails locally with
 * `rpc.forbidden`.
 * @param params undefined to defer the call
 */
export function useQuery<Name extends MethodName>(
	name: Name,
	params: ParamsOf<Name> | undefined,
	liveness: Liveness = {},
): Query<ResultOf<Name>> {
	const load = async (signal: AbortSignal) => {
		if (may(name)) return call(name, params!, signal);
		const detail = `Your role is not allowed to call ${name}.`;
		throw new RpcError({ code: "rpc.forbidden", status: 403, detail, facts: {} });
	};
	return useLive(params && JSON.stringify([name, params]), load, liveness);
}

/**
 * Like {@link useQuery}, for data that takes several calls.
 * @param key identifies the data; a new key starts over, and undefined loads nothing
 */
export function useLive<T>(
	key: string | undefined,
	load: (signal: AbortSignal) => Promise<T>,
	liveness: Liveness = {},
): Query<T> {
	const [state, setState] = useState<{ key?: string; data?: T | undefined; error?: RpcError }>({});
	const latest = useRef({ load, liveness, request: () => {} });
	Object.assign(latest.current, { load, liveness });
	const { everyMs } = liveness;

	useLayoutEffect(() => {
		if (key === undefined) return;
		const stop = new AbortController();
		let timer: ReturnType<typeof setTimeout> | undefined;
		const request = coalesce(async () => {
			clearTimeout(timer);
			const outcome = await latest.current.load(stop.signal).then((data) => ({ data }), RpcError.from);
			if (stop.signal.aborted) return;
			const isTransient = outcome instanceof RpcError && outcome.isTransient;
			setState((before) =>
				outcome instanceof RpcError
					? { key, error: outcome, data: isTransient && before.key === key ? before.data : undefined }
					: { key, ...outcome },
			);
			const againMs = isTransient && !latest.current.liveness.once ? RETRY_MS : everyMs;
			// A hidden tab does not poll. Everything is refetched when it becomes visible.
			if (againMs !== undefined) timer = setTimeout(() => document.hidden || request(), againMs);
		}, stop.signal);
		latest.current.request = request;
		request();
		const unsubscribe = subscribe((event) => outdates(event, latest.current.liveness) && request());
		return () => {
			stop.abort();
			clearTimeout(timer);
			unsubscribe();
		};
	}, [key, everyMs]);

	const current = state.key === key ? state : {};
	return { data: current.data, error: current.error, refetch: () => latest.current.request() };
}

function outdates(event: NodeEvent | "stale", { on = [], job, once }: Liveness): boolean {
	if (event === "stale") return !once;
	return (job === undefined || event.job === job) && on.some((start) => event.type.startsWith(start));
}

/** Returns the last value that was defined, so that a page keeps its content while a query loads. */
export function useLatest<T>(value: T | undefined): T | undefined {
	const latest = useRef(value);
	if (value !== undefined) latest.current = value;
	return latest.current;
}

/** Returns the text as it was at the last pause in typing. */
export function useSettled(text: string): string {
	const [settled, setSettled] = useState(text);
	useEffect(() => {
		const timer = setTimeout(() => setSettled(text), TYPING_PAUSE_MS);
		return () => clearTimeout(timer);
	}, [text]);
	return settled;
}

export interface Action<Args extends unknown[]> {
	/**
	 * Resolves with whether the action succeeded, and never rejects. Does nothing while an earlier run is in
	 * progress.
	 */
	readonly run: (...args: Args) => Promise<boolean>;
	readonly isBusy: boolean;
	readonly error: RpcError | undefined;
}

/** Wraps a user action. The page's queries are refetched afterward. */
export function useAction<Args extends unknown[]>(work: (...args: Args) => unknown): Action<Args> {
	const [state, setState] = useState<{ isBusy: boolean; error?: RpcError }>({ isBusy: false });
	// A double click is faster than a render.
	const isRunning = useRef(false);
	async function run(...args: Args): Promise<boolean> {
		if (isRunning.current) return false;
		isRunning.current = true;
		setState({ isBusy: true });
		try {
			await work(...args);
			setState({ isBusy: false });
			return true;
		} catch (thrown) {
			setState({ isBusy: false, error: RpcError.from(thrown) });
			return false;
		} finally {
			isRunning.current = false;
			refetchAll();
		}
	}
	return { run, isBusy: state.isBusy, error: state.error };
}

/**
 * @returns a function that maps a peer id to its organization name, or to the id's last characters if unknown
 */
export function useOrganizations(): (peer: string) => string {
	const self = useQuery("node.status", {}).data;
	const others = useQuery("peer.list", {}, { on: ["federation."] }).data;
	return useMemo(() => {
		const named = [self, ...(others?.peers ?? [])].flatMap((one) =>
			one?.organization === undefined ? [] : { peer: one.peer, organization: one.organization },
		);
		return (peer) => (named.some((one) => one.peer === peer) ? distinctName(named, peer) : shortPeer(peer));
	}, [self, others]);
}

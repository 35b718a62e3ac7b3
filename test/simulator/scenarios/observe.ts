/** Counts the refusals, causes and log events of a run, to show what the scenarios reach. */
import type { Site } from "../runtime/index.ts";

type Count = (name: string) => void;

/** Counts the errors of a site's RPC calls, and the causes in its answers, whoever makes the call. */
export function observeCalls(site: Site, count: Count): void {
	const { call } = site;
	site.call = async (method, params, options) => {
		try {
			const result = await call(method, params, options);
			const cause = Object(result).now?.cause?.code;
			if (cause !== undefined) count(`cause/${cause}`);
			return result;
		} catch (error) {
			count(`error/${Object(error).code}`);
			throw error;
		}
	};
}

export function countLogEvents(site: Site, count: Count): void {
	for (const { msg, code, err } of site.log) {
		count(nameLogEvent(msg ?? ""));
		const errorCode = code ?? Object(err).code;
		if (typeof errorCode === "string") count(`error/${errorCode}`);
	}
}

/** Leaves out ids, figures and paths, so that one message has one name. */
export function nameLogEvent(message: string): string {
	const [line = ""] = message.split("\n");
	return `log/${line.replaceAll(/[^\s,:]*[\d/][^\s,:]*/g, "#").slice(0, 80)}`;
}

/** Names that are facts of the local trial's findings, and so enter the keys of stored approvals. */

export function nameJob(name: string, jobId: string): string {
	return `job ${name} (${jobId.slice(0, 12)})`;
}

export function nameLevel(grouping: string, level: string): string {
	return `${grouping} = ${level}`;
}

export function nameCutEvent(event: string, horizon: number): string {
	return `${event} up to ${horizon}`;
}

/** Turns `stage=II, sex=f` into `strata(stage:sex)`. */
export function nameStrata([first]: readonly string[]): string {
	return `strata(${first!.replace(/=[^=,]*(, |$)/g, ":").slice(0, -1)})`;
}

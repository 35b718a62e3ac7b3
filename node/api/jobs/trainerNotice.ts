/** The notice of an error in a member's trainer. A job's notices are plain text, so its writer and its reader share the words. */
const RAISED = "'s trainer raised ";

export function writeTrainerNotice(organization: string, error: string): string {
	return `${organization}${RAISED}${error}`;
}

export function isTrainerNotice(notice: string): boolean {
	return notice.includes(RAISED);
}

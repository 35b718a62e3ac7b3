/** Recognizes row numbers and identifiers by the column name alone. */

/**
 * Matches the names that this node, pandas, readr and Arrow give to unnamed columns, and common names for row
 * numbers.
 */
const ROW_NUMBER =
	/^(?:column \d+|unnamed:? ?\d+(?:\.\d+)?|\.\.\.\d+|__index_level_\d+__|#|_n_|idx|index|rows?|row[ _.-]?(?:names?|index|num))$/i;
const RECORD_KEY =
	/^(?:_?id|uuid|mrn|(?:row|record|case|patient|pat|subject|subj|participant|person|sample|customer|user|passenger)[ _.-]?(?:id|key|no|nr|number)\.?)$/i;

/** Whether a column name suggests a row number or a record key. */
export function isIdentifierName(name: string): boolean {
	return ROW_NUMBER.test(name) || isRecordKeyName(name);
}

/** Whether a column name suggests a key that a record keeps in every export, unlike a row number. */
export function isRecordKeyName(name: string): boolean {
	return RECORD_KEY.test(name);
}

/** Whether a column name says that its numbers are codes, as `ward_id` and `zip` do. */
export function namesCodes(name: string): boolean {
	return isCodeName(name) || /(?:^|[^a-z])(?:code|zip|zipcode|postcode)$/i.test(name);
}

/**
 * Whether a column name, such as `ward_id`, suggests codes. Codes may be categories but are never quantities.
 */
export function isCodeName(name: string): boolean {
	return /[^a-z]id$/i.test(name) || /[a-z](?:Id|ID)$/.test(name);
}

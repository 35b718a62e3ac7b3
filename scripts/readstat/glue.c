/*
 * Connects ReadStat to node/data/files/statistics/readstat/readStat.ts. The module has no file system. Its host
 * reads the one file for it, converts character sets, inflates blocks, and receives what ReadStat finds.
 */
#include <errno.h>
#include <iconv.h>
#include <stdint.h>
#include <stdlib.h>

#include "readstat.h"
#include "zlib.h"

#define IMPORT(name) __attribute__((import_module("host"), import_name(#name)))
#define EXPORT(name) __attribute__((export_name(#name)))

/* Positions are doubles, which hold any file's size exactly. */
IMPORT(read) int host_read(void *buffer, size_t length);
IMPORT(seek) double host_seek(double offset, int whence);
IMPORT(inflate) int host_inflate(void *output, size_t capacity, const void *input, size_t length);
IMPORT(openCharset) int host_open_charset(const char *name);
IMPORT(convert) int host_convert(int charset, const char *input, size_t length, char *output, size_t capacity, size_t *written);

IMPORT(variable) void host_variable(const char *name, const char *label, const char *format, const char *label_set, int type, size_t width);
/* These three follow a value, which has a kind, a number and a text. */
IMPORT(missingBound) void host_missing_bound(int kind, double number, const char *text);
IMPORT(label) void host_label(int kind, double number, const char *text, const char *label_set, const char *label);
IMPORT(cell) void host_cell(int kind, double number, const char *text, int column);

enum value_kind { NUMBER, TEXT, TAG };
enum conversion { CONVERTED, INVALID, TOO_LONG };
enum outcome { PARSED, DAMAGED, OTHER_ENCODING, OUT_OF_MEMORY };

static int kind_of(readstat_value_t value) {
    if (readstat_value_is_tagged_missing(value)) return TAG;
    return readstat_value_type_class(value) == READSTAT_TYPE_CLASS_STRING ? TEXT : NUMBER;
}

/* A system-missing value is the number NaN, or an empty text. */
#define VALUE(value) \
    kind_of(value), kind_of(value) == TAG ? readstat_value_tag(value) : readstat_double_value(value), readstat_string_value(value)

static int on_metadata(readstat_metadata_t *metadata, void *context) {
    return readstat_get_var_count(metadata) < 0 ? READSTAT_HANDLER_ABORT : READSTAT_HANDLER_OK;
}

static int on_variable(int index, readstat_variable_t *variable, const char *label_set, void *context) {
    host_variable(readstat_variable_get_name(variable), readstat_variable_get_label(variable),
        readstat_variable_get_format(variable), label_set, readstat_variable_get_type(variable),
        readstat_variable_get_storage_width(variable));
    for (int range = 0; range < readstat_variable_get_missing_ranges_count(variable); range++) {
        readstat_value_t low = readstat_variable_get_missing_range_lo(variable, range);
        readstat_value_t high = readstat_variable_get_missing_range_hi(variable, range);
        host_missing_bound(VALUE(low));
        host_missing_bound(VALUE(high));
    }
    return READSTAT_HANDLER_OK;
}

static int on_label(const char *label_set, readstat_value_t value, const char *label, void *context) {
    host_label(VALUE(value), label_set, label);
    return READSTAT_HANDLER_OK;
}

static int on_value(int record, readstat_variable_t *variable, readstat_value_t value, void *context) {
    host_cell(VALUE(value), readstat_variable_get_index_after_skipping(variable));
    return READSTAT_HANDLER_OK;
}

static int on_open(const char *path, void *context) { return 0; }
static int on_close(void *context) { return 0; }
static ssize_t on_read(void *buffer, size_t length, void *context) { return host_read(buffer, length); }
static readstat_error_t on_update(long size, readstat_progress_handler progress, void *user, void *context) { return READSTAT_OK; }

/* The parser that is running. */
static readstat_error_t (*running)(readstat_parser_t *, const char *, void *);

/*
 * For .sav and .dta files, ReadStat keeps the size in a size_t, which has 32 bits here, and uses it only to reject
 * implausible lengths. A larger file reports the largest size that fits. A position far into a .dta file serves only to
 * check that a strL, which has less than 2 GiB, fits in the rest, so it is reported as 2 GiB.
 */
static readstat_off_t on_seek(readstat_off_t offset, readstat_io_flags_t whence, void *context) {
    readstat_off_t position = host_seek(offset, whence);
    readstat_off_t largest = INT64_MAX;
    if (whence == READSTAT_SEEK_END && (running == readstat_parse_sav || running == readstat_parse_dta)) largest = SIZE_MAX - 1;
    if (whence == READSTAT_SEEK_CUR && running == readstat_parse_dta) largest = INT32_MAX;
    return position < largest ? position : largest;
}

/* Replaces readstat_io_unistd.c. */
readstat_error_t unistd_io_init(readstat_parser_t *parser) {
    *parser->io = (readstat_io_t){ .open = on_open, .close = on_close, .seek = on_seek, .read = on_read, .update = on_update };
    return READSTAT_OK;
}

/* ReadStat converts only to UTF-8. */
iconv_t iconv_open(const char *to, const char *from) { return (iconv_t)(intptr_t)host_open_charset(from); }
int iconv_close(iconv_t charset) { return 0; }

/* ReadStat converts each text in one call, and looks only at the room that is left and at errno. */
size_t iconv(iconv_t charset, char **input, size_t *length, char **output, size_t *capacity) {
    size_t written = 0;
    int result = *length == 0 ? CONVERTED : host_convert((intptr_t)charset, *input, *length, *output, *capacity, &written);
    *output += written;
    *capacity -= written;
    if (result == CONVERTED) return 0;
    errno = result == INVALID ? EILSEQ : E2BIG;
    return (size_t)-1;
}

int uncompress(unsigned char *output, uLongf *capacity, const unsigned char *input, uLongf length) {
    int written = host_inflate(output, *capacity, input, length);
    if (written < 0) return -1;
    *capacity = written;
    return Z_OK;
}

/* In the order of FORMATS in readStat.ts. */
static readstat_error_t (*const PARSERS[])(readstat_parser_t *, const char *, void *) = {
    readstat_parse_sav, readstat_parse_dta, readstat_parse_sas7bdat, readstat_parse_xport, readstat_parse_sas7bcat,
};

EXPORT(allocate) void *allocate(size_t length) { return calloc(length, 1); }

/* Parses the file once, with its records or without. The encoding is NULL for the file's own. */
EXPORT(parse) int parse(int format, const char *encoding, int with_records) {
    readstat_parser_t *parser = readstat_parser_init();
    readstat_set_metadata_handler(parser, on_metadata);
    readstat_set_variable_handler(parser, on_variable);
    readstat_set_value_label_handler(parser, on_label);
    if (with_records) readstat_set_value_handler(parser, on_value);
    if (encoding) readstat_set_file_character_encoding(parser, encoding);

    errno = 0;
    running = PARSERS[format];
    switch (running(parser, "", NULL)) {
        case READSTAT_OK:
            return PARSED;
        case READSTAT_ERROR_UNSUPPORTED_CHARSET:
        case READSTAT_ERROR_CONVERT:
        case READSTAT_ERROR_CONVERT_BAD_STRING:
        case READSTAT_ERROR_CONVERT_SHORT_STRING:
        case READSTAT_ERROR_CONVERT_LONG_STRING:
            return OTHER_ENCODING;
        case READSTAT_ERROR_MALLOC:
            /* ReadStat also refuses to allocate an implausible size, which means that the file is damaged. */
            return errno == ENOMEM ? OUT_OF_MEMORY : DAMAGED;
        default:
            return DAMAGED;
    }
}

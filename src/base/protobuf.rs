//! Reads the fields of a protobuf message, which is how etcd stores its keys and its log.

pub(crate) enum Field<'a> {
    Number(u64),
    Bytes(&'a [u8]),
}

/// Decodes a protobuf message, stopping at the first unreadable field (protobuf.dev, "Encoding").
pub(crate) fn decode_message(mut bytes: &[u8]) -> Vec<(u64, Field<'_>)> {
    let mut fields = Vec::new();
    while let Some(key) = decode_varint(&mut bytes) {
        let field = match key & 7 {
            0 => decode_varint(&mut bytes).map(Field::Number),
            2 => decode_varint(&mut bytes).and_then(|len| {
                let (data, rest) = bytes.split_at_checked(usize::try_from(len).ok()?)?;
                bytes = rest;
                Some(Field::Bytes(data))
            }),
            _ => None,
        };
        let Some(field) = field else { break };
        fields.push((key >> 3, field));
    }
    fields
}

fn decode_varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut value = 0;
    for shift in (0..64).step_by(7) {
        let (byte, rest) = bytes.split_first()?;
        *bytes = rest;
        value |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Some(value);
        }
    }
    None
}

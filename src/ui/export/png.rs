//! Exports one frame as PNG.

use std::io;

use png::{ColorType, Encoder};
use ratatui::buffer::Buffer;

use super::raster::{Image, Patch, Rasterizer};

/// # Errors
/// If the image cannot be encoded.
pub fn still(buffer: &Buffer) -> io::Result<Image> {
    let mut rasterizer = Rasterizer::new()?;
    let mut bytes = Vec::new();
    let Patch { area, pixels } = rasterizer.draw(buffer);
    let mut encoder = Encoder::new(&mut bytes, area.width.into(), area.height.into());
    encoder.set_color(ColorType::Indexed);
    encoder.set_palette(rasterizer.color_table());
    // PNG's row filters predict each byte from its neighbors, which helps to compress smooth
    // gradients. These bytes are palette indices, whose differences mean nothing.
    encoder.set_filter(png::Filter::NoFilter);
    let mut writer = encoder.write_header()?;
    writer.write_image_data(&pixels)?;
    writer.finish()?;
    Ok(rasterizer.finish(bytes))
}
